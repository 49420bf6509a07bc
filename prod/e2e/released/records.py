"""The lists in which a host from `mesos init` shows what it has stored."""

from prod.e2e.formats.answers import Listing

MASTER, MARATHON, CHRONOS = 5050, 8080, 4400
TRANSFERS = "/v2/quorate/transfers"
_PROJECTS = "/v2/quorate/projects?embed=definitions"

# The cluster's backup has these too.
_OF_3_1 = (
    Listing(MASTER, "/secrets", "secrets"),
    Listing(MARATHON, "/v2/apps", "apps", "id args instances labels container "
            "healthChecks upgradeStrategy versionInfo"),
    Listing(MARATHON, "/v2/quorate/certificates", "certificates"),
    Listing(MARATHON, "/quorate/history", "events",
            "id name kind message first"),
    Listing(MARATHON, TRANSFERS, "transfers"),
    Listing(MARATHON, TRANSFERS, "backups",
            "volume repository everySeconds keep stopsUsers"),
    Listing(CHRONOS, "/v1/scheduler/jobs"),
)
_OF_3_2 = (
    *_OF_3_1,
    Listing(MASTER, "/ui/users", "users", "name right teams removed"),
    Listing(MASTER, "/ui/teams", "teams"),
    Listing(MASTER, "/ui/registries", "registries"),
    Listing(MASTER, "/ui/alerts", "receivers", "name format host"),
    Listing(MASTER, "/ui/changes", "events"),
    Listing(MASTER, "/ui/settings", "settings"),
    Listing(MASTER, "/ui/settings", "changes"),
    Listing(MARATHON, _PROJECTS, "projects", "id version services deployments"),
    Listing(MARATHON, _PROJECTS, "projects versions"),
    Listing(MARATHON, "/v2/quorate/operations", "operations",
            "id kind subject state step started"),
)
_OF_3_3 = (
    *(each for each in _OF_3_2 if each.port != CHRONOS),
    # The scheduled service may be due, which changes its counts.
    Listing(CHRONOS, "/v1/scheduler/jobs", fields="name schedule cron "
            "scheduleTimeZone disabled command arguments container cpus mem"),
    Listing(MARATHON, "/v2/quorate/projects?embed=files", "projects versions"),
    Listing(MARATHON, "/v2/quorate/sources", "sources",
            "id repository credentials variables intervalSeconds hook commit"),
)
_OF_3_4 = (
    *_OF_3_3,
    Listing(MARATHON, "/v2/quorate/projects?embed=origins",
            "projects versions"),
    Listing(MARATHON, "/v2/quorate/sources", "sources",
            "id state status runningCommit request log"),
    Listing(MARATHON, "/v2/quorate/operations", "operations", "id notes error"),
)
_OF_3_5 = (
    *_OF_3_4,
    Listing(MARATHON, "/v2/quorate/revisions/blog", "apps"),
)
OF_RELEASE = {"3.1": _OF_3_1, "3.2": _OF_3_2, "3.3": _OF_3_3, "3.4": _OF_3_4,
              "3.5": _OF_3_5}
SCHEDULE = Listing(MASTER, "/ui/backup-schedule", fields="settings")
VERDICTS = Listing(MARATHON, "/v2/quorate/apps", "apps", "id verdict")
OF_A_TRIAL = (
    Listing(MASTER, "/ui/problems", "trial", "pauses"),
    Listing(MASTER, "/ui/alerts", "receivers"),
    Listing(MARATHON, "/v2/apps", "apps", "id instances labels"),
    Listing(CHRONOS, "/v1/scheduler/jobs", fields="name disabled"),
)

# These hold only as long as the cluster keeps its hosts.
HOSTS = Listing(MASTER, "/hosts", "hosts", "name ip joined agent_ids")
VOLUMES = Listing(MARATHON, "/v2/quorate/volumes", "volumes",
                  "kind name agentId state createdAt")
AGENTS = Listing(MASTER, "/slaves", "slaves", "id attributes")
SUBNETS = Listing(MASTER, "/network", fields="subnets")
OF_THE_HOSTS = HOSTS, VOLUMES, AGENTS, SUBNETS
