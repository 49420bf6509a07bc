/** `./dev docs` generates this file from core/protocol/answers. */

/**
 * The answer to `POST /leases/<id>` and `DELETE /sources/<id>`, to a dry run of `PUT
 * /sources/<id>`, and to `PUT /projects/<id>?onlyFiles=true`.
 */
export interface Acknowledgement {
  id: string;
}

/** The answer to `GET /apps[/<id>]`. */
export interface AppList {
  apps: AppSummary[];
  /** Those whose instances needlessly share one agent. */
  crowded?: string[];
  /** For `ifVersion=`. */
  stamp?: string;
}

/** An app or a pod. */
export interface AppSummary {
  id: string;
  /** Such as `Running`, `Deploying`, `Waiting`, `Delayed` or `Failed`. */
  status: string;
  /** How many should run. */
  instances: number;
  /** It has none while it is being removed. */
  kind?: "app" | "pod";
  version?: string;
  hasHealthChecks?: boolean;
  /** The name in Chronos of a service that has a schedule. */
  job?: string;
  cpus?: number;
  mem?: number;
  staged: number;
  running: number;
  healthy: number;
  unhealthy: number;
  /** The instances that count as healthy only because their image has no check. */
  unchecked?: number;
  /** The tasks whose hosts are silent. The counts above leave them out. */
  suspectedTaskIds?: string[];
  outdated: number;
  deploymentId?: string;
  /** The instances of a service that are unhealthy or keep restarting. */
  unsettled?: number;
  verdict?: Verdict;
  /** Whether a Compose service has served with its present definition. Release 3.5 does not say. */
  hasWorked?: boolean;
  /** Why queued instances wait. */
  queueCause?: "no_offers" | "no_host" | "other";
  canary?: Canary;
  /** While a Compose service is deployed, where a new instance answers already. */
  answersAt?: string[];
  /** The instances that are leaving their hosts. */
  moving?: number;
  /** What it waits for. */
  reason?: string;
  /** What is not served as the definition asks, in whole sentences. */
  warnings?: string[];
  /** One for each of the `warnings`. */
  codes?: string[];
  /** Why no instance can start. */
  obstacle?: string;
  lastTaskFailure?: TaskFailure;
  /** The host of that failure does not answer. */
  failureHostSilent?: boolean;
}

/** Whether a Compose service works. */
export interface Verdict {
  state: "starting" | "serving" | "failed" | "unknown";
  /** Such as `port_closed`. */
  cause?: string;
  /** The port that the cause is about. */
  port?: number;
  /** The evidence that it was not asked for. */
  waived?: string[];
  /** Until its deployment gives up. */
  secondsLeft?: number;
}

/** The first new instances of an upgrade, which waits for their promotion. */
export interface Canary {
  state: "starting" | "held" | "promoted";
  instances: number;
  available: number;
  /** Until the promotion. */
  taskIds?: string[];
  /** The app was scaled meanwhile, and its old version fails. */
  stableFails?: boolean;
  promoteAfterSeconds?: number;
}

/** The latest failure of a task, in the form of Marathon's own API. */
export interface TaskFailure {
  appId: string;
  taskId: string;
  host: string;
  slaveId: string;
  state: string;
  message: string;
  timestamp: string;
  version: string;
}

/** The answer to `GET /deployments/<id>`. */
export interface DeploymentProgress {
  id: string;
  version: string;
  state: "running" | "succeeded" | "failed" | "cancelled";
  /** The deployment that this running one undoes. */
  rollbackOf?: string;
  /** It is rolled back if a new instance fails. */
  verify?: boolean;
  /** While it runs: who asked for it, when, and the apps and pods that it locks. */
  user?: string;
  ageSeconds?: number;
  affected?: string[];
  /** While it runs, counted from 1. */
  currentStep?: number;
  totalSteps?: number;
  /** The apps and pods that it waits for. */
  actions?: DeploymentAction[];
  finishedAt?: string;
  /** Why it has not succeeded. */
  reason?: string;
  /** The causes of a failure. */
  codes?: string[];
  /** The deployment that undoes this one. */
  rollbackId?: string;
  /** The task whose output may explain a failure. */
  taskId?: string;
  /** The agent of that task. */
  agentId?: string;
  /** The running deployments of which this one has taken over actions. */
  awaitedBy?: string[];
  /** Passed as `since=`, it omits resting, unchanged actions. */
  cursor?: string;
}

export interface DeploymentAction extends AppSummary {
  /** Such as `RestartApplication`. */
  action: string;
}

/** The answer to `GET /revisions/<id>`. */
export interface RevisionList {
  apps: AppRevisions[];
}

export interface AppRevisions {
  id: string;
  /** One of the revisions. */
  current: string;
  deleted: boolean;
  /** The newest comes first. */
  revisions: Revision[];
}

export interface Revision {
  revision: string;
  /** The revision that it has replaced, if that is kept. */
  parent?: string;
  cause: "unknown" | "creation" | "upgrade" | "edit in place";
  outcome: "pending" | "worked" | "failed";
  /** It is no ancestor of the current revision. */
  undone: boolean;
  /** The revision whose content it has. */
  sameAs: string;
  /** That of its definition. */
  version: string;
  /** What the latest file has asked for. */
  replicas: number;
  /** Its number of instances, before any stop. */
  ran: number;
  /** Who asked for it. */
  user?: string;
  /** That user's note. */
  message?: string;
  /** As written, if its definition is kept. */
  image?: string;
  /** With `embed=labels`. */
  labels?: Record<string, string>;
}

/** The answer to `GET /facts`. */
export interface Facts {
  defaultAcceptedResourceRoles: string[];
  drainingMs: number;
  minReviveOffersMs: number;
  maxInstancesPerOffer: number;
  maxRunningDeployments: number;
  maxDefinitionBytes: number;
  restrictGpuAgents: boolean;
  apps: AppFacts[];
  namedVolumes: VolumeFacts[];
  /** Sentences on the state that no other key conveys. */
  unexported: string[];
}

/** The times are those of the instances of the current configuration. */
export interface AppFacts {
  id: string;
  suspended: boolean;
  /** It has instances of an earlier configuration, and no working one of this. */
  unproven: boolean;
  start?: TimeRange;
  /** After the start. */
  health?: TimeRange;
  /** After the start. */
  readiness?: TimeRange;
}

export interface TimeRange {
  shortestMs: number;
  longestMs: number;
}

export interface VolumeFacts {
  name: string;
  agentId: string;
  host: string;
  copyId: string;
}

/** The answer to `GET /services`. */
export interface ServiceList {
  frameworkName: string;
  /** A name server returns it once it serves this list. */
  barrier: number;
  /** The SHA-256 of the bundle of certificates. */
  certificates?: string;
  floatingAddress?: string;
  /** The load balancers that may hold that address. */
  floatingPeers?: string[];
  marathonIp: string;
  master?: string;
  /** With `embed=instances`. Each is `ip:port`. */
  agents?: string[];
  /** With `embed=instances`. IP addresses, by name. */
  servers?: Record<string, string>;
  services: Service[];
}

/** An app or a pod. Each instance is judged by the ports and checks of its own version. */
export interface Service {
  id: string;
  labels: Record<string, string>;
  /** Since when it claims its routes, in milliseconds of Unix time. */
  claimsSince: number;
  /** The same for single claims. */
  contestedClaims?: Record<string, number>;
  ports: ServicePort[];
  /** Connections are tried even while no check succeeds. */
  getsEveryClient?: boolean;
  /** The version, until its routes are confirmed. */
  deploying?: string;
  /** If its running versions differ in their routes, the oldest first. */
  versions?: ServiceVersion[];
  /** With `embed=instances`. */
  instances?: ServiceInstance[];
}

export interface ServiceVersion {
  labels: Record<string, string>;
  /** Only instances on lost hosts may serve it. */
  inDoubt?: boolean;
  ports: ServicePort[];
}

export interface ServicePort {
  servicePort: number;
  name?: string;
  protocol: string;
  healthCheck?: PortCheck;
  endpoints: Endpoint[];
}

/** The first health check that connects to a port. */
export interface PortCheck {
  protocol: string;
  path?: string;
  gracePeriodSeconds: number;
  intervalSeconds: number;
  timeoutSeconds: number;
  maxConsecutiveFailures: number;
}

export interface Endpoint {
  taskId: string;
  ip: string;
  port: number;
  state: "starting" | "serving" | "unhealthy" | "suspected" | "stopping";
  /** It may be tried while Marathon is away. */
  restarting?: boolean;
}

export interface ServiceInstance {
  taskId: string;
  /** As for an endpoint. */
  state: string;
  agentIp: string;
  /** It has DNS records whatever its state. */
  listed?: boolean;
  containerIp?: string;
  bridged?: boolean;
  ports: BoundPort[];
}

export interface BoundPort {
  name?: string;
  protocols: string[];
  hostPort?: number;
  containerPort: number;
}

/** The answer to `GET /balancers`, and to the requests for `/floating-address`. */
export interface BalancerList {
  floatingAddress?: string;
  balancers: Balancer[];
  nameServers?: string[];
  /** The load balancers that have yet to report to this leader. */
  awaited?: string[];
}

export interface Balancer {
  name: string;
  /** Their number. */
  problems: number;
  /** If it can take the floating address. */
  address?: string;
  /** `holds IP`, `stands by for IP`, or an error. */
  floating?: string;
  silentSeconds: number;
  reporting: boolean;
}

/** The answer to `GET /certificates`, and to the requests for `/acme`. */
export interface CertificateList {
  /** It has none while ordering is off. */
  server?: string;
  wildcards?: string[];
  certificates: Certificate[];
  /** For `ifVersion=`. */
  stamp?: string;
}

export interface Certificate {
  name: string;
  apps: string[];
  problem?: string;
  /** Once it has been issued. */
  validUntil?: string;
}

/** The answer to `GET /certificates/bundle`. */
export interface CertificateBundle {
  thumbprint: string;
  /** Those whose challenges must be answered. */
  names: string[];
  /** Chains and keys, by name. */
  certificates: Record<string, string>;
}

/**
 * The answer to `GET` and `DELETE /operations`. The masters' `/maintenance/drains` lists theirs in
 * the same form.
 */
export interface OperationList {
  operations: Operation[];
}

export interface Operation {
  id: string;
  /** Such as `drain` or `rollback`. */
  kind: string;
  /** A host, or the id of an app, a group or a volume. */
  subject: string;
  /**
   * It is `running` or `cancelling` until it has `succeeded`, `failed` or was `cancelled`. A guard
   * ends it as `refused`, and a server that cannot take part as `unsupported`.
   */
  state: string;
  /** Such as `moving instances`. */
  step: string;
  /** What that step waits for. */
  waiting: string[];
  notes: string[];
  /** The notes of a drain about services that have found no room at all. */
  left_down?: string[];
  /** The causes of the `error`. */
  codes?: string[];
  /** Why it has not succeeded. */
  error: string;
  started: string;
  cancellable: boolean;
}

/** The answer to the requests for `/drains/<agent id>`. */
export interface Drain {
  frameworkId: string;
  instances: DrainingInstance[];
}

export interface DrainingInstance {
  id: string;
  appId: string;
  /**
   * It is `staying` until it is marked, and then `moving`, `stopping`, `failing` or `finishing`.
   * One with a volume is `needed` until its app can spare it, and then `resident`.
   */
  state: string;
  /** What its app waits for. */
  reason?: string;
}

/** The answer to `POST /rebalance[/<id>]`. */
export interface RebalancePlan {
  apps: AppMoves[];
  operation?: string;
}

export interface AppMoves {
  id: string;
  /** The moves that were already under way. */
  moving: number;
  moves: Move[];
  obstacle?: string;
}

export interface Move {
  instanceId: string;
  from: string;
  to: string;
}

/** The answer to `DELETE /rebalance[/<id>]`. */
export interface CancelledMoves {
  /** The ids of the instances. */
  cancelled: string[];
}

/** The answer to `GET /projects[/<id>]`. */
export interface ProjectList {
  /** The mount points that are the same storage on every host. */
  sharedPaths?: string[];
  features: string[];
  projects: Project[];
}

export interface Project {
  id: string;
  status: "Stopped" | "Running" | "Interrupted" | "Degraded" | "Deploying";
  services: string[];
  instances: number;
  available: number;
  /** Those that run. */
  deployments: string[];
  jobs: ProjectJob[];
  /** With `embed=origins`, by service. */
  origins?: Record<string, Origin>;
  /** The services whose Compose file alone decides whether they restart after an exit with 0. */
  restartAsWritten?: string[];
  /** It has none during its first deployment. */
  version?: number;
  /** The numbers of instances that ran when the project was stopped. */
  stopped?: Record<string, number>;
  /** The services that deployments and rollbacks leave stopped. */
  keptStopped?: string[];
  /** The newest comes first. */
  versions: ProjectVersion[];
  /** For `ifVersion=`. */
  stamp?: string;
}

/** A service that has a schedule. */
export interface ProjectJob {
  service: string;
  /** In Chronos. */
  name: string;
  cron: string;
  timeZone: string;
  stopped: boolean;
  /** That of its project. */
  version?: number;
  /** Why Chronos is not known to have it. */
  obstacle?: string;
  verdict?: Verdict;
}

export interface ProjectVersion {
  version: number;
  time: string;
  interrupted: boolean;
  /** The version that it has replaced, if that is kept. */
  previous?: number;
  /** The services that differ from that one. */
  changed?: string[];
  /** By service. */
  revisions: Record<string, string>;
  secrets: string[];
  /** Who asked for it. */
  user?: string;
  /** That user's note. */
  message?: string;
  commit?: string;
  /** The first line of the commit's message. */
  subject?: string;
  /** Before variables were replaced. */
  files: ProjectFile[];
  /** A service was edited or rolled back alone since those files were deployed. */
  differsFromFiles?: boolean;
  /** By service. */
  images: Record<string, string>;
  /** The services that have a schedule. */
  jobs: string[];
  /** With `embed=origins`, by service. */
  origins?: Record<string, Origin>;
  /** With `embed=definitions`, the apps. */
  definitions?: Record<string, unknown>[];
}

export interface ProjectFile {
  path: string;
  /** With `embed=files`. */
  content?: string;
}

/** How a service's definition was made from its Compose file. */
export interface Origin {
  translation?: string;
  /** Whether its image was built, if its client has said. */
  built?: boolean;
  /** `FINGERPRINT@DIGEST` of a built image in another registry. */
  sources?: string;
  features: string[];
}

/** The answer to `GET /projects[/<id>]?view=summary`, for the web UI. */
export interface ProjectSummaryList {
  /** The number of rows on all pages. */
  total: number;
  rows: ProjectSummary[];
}

/** A Compose project, another group of apps, or an app outside all groups. */
export interface ProjectSummary {
  id: string;
  kind: "project" | "group" | "app";
  /** As for a project. */
  status: string;
  instances: number;
  available: number;
  /** The time of its latest change. */
  changed: string;
  serviceCount: number;
  version?: number;
  commit?: string;
  /** The first line of the commit's message. */
  subject?: string;
  /** A large project has only some, beginning with those that lack instances. */
  services: ServiceSummary[];
  /** For `ifVersion=`. */
  stamp: string;
  /** The services that `::start` would start. */
  startable?: number;
}

export interface ServiceSummary extends AppSummary {
  /** The instances that run, are healthy and are on a host that answers. */
  available: number;
  image?: string;
  /** A pod has neither these nor `routes`. */
  dependencies?: string[];
  routes?: PublishedRoute[];
}

export interface PublishedRoute {
  hosts?: string;
  paths?: string;
  https: boolean;
  /** Unless it is reached only by its host names. */
  port?: number;
}

/** The answer to `GET /rollback/<id>`, and to a `POST` that cancels a commit. */
export interface RollbackChoice {
  /** Why there can be no rollback now. */
  obstacle?: string;
  /** The causes of the `obstacle`. */
  codes?: string[];
  /** The running deployment that it would undo. */
  deployment?: string;
  /** The version that it would restore otherwise. */
  version?: string;
  /** That of a commit that is being built. */
  operation?: string;
  commit?: string;
}

/** The answer to `POST /images/<id>` and `POST /host-paths/<id>`. */
export interface LookupList {
  results: Lookup[];
}

export interface Lookup {
  /** The image, or the service that has the host paths. */
  name: string;
  /** Why it has failed. */
  message?: string;
  /** The same without the image's name and the registry client's output. */
  summary?: string;
  /** If the image is for another architecture. */
  hostPlatform?: string;
  state: "unsupported" | "pending" | "found" | "unreachable" | "refused" | "foreign";
  /** The resolved image, as the value of an app's label. */
  label?: string;
  /** The agents that have the host paths. */
  agentIds?: string[];
  /** The host paths that no agent has. */
  missing?: string[];
}

/** The answer to `GET /sources`. */
export interface SourceList {
  sources: Source[];
}

/** The answer to the requests for `/sources/<id>`. */
export interface Source {
  id: string;
  state: "waiting" | "planning" | "planned" | "deploying" | "deployed" | "failed";
  /** The `state`, or else `held`, `cancelled`, `rolled back` or `replaced`. */
  status: string;
  /** These services of a deployed commit wait at their canaries. */
  heldServices?: string[];
  /** That of the running commit. */
  operation?: string;
  /** Once that commit is submitted. */
  deploymentId?: string;
  /** A newer commit has to wait. */
  busy: boolean;
  /** The cluster was restored, so a waiting commit needs `::deploy`. */
  restored?: boolean;
  /** While a failed build is repeated, counted from 1. */
  attempt?: number;
  /** A failed build will be repeated. */
  retries: boolean;
  /** Commits wait until a service starts. */
  paused: boolean;
  /** A rollback waits for the follower's next report. */
  overruling: boolean;
  /** A newer commit that has not begun. */
  waitingCommit?: string;
  replaceVolumes: boolean;
  commit?: string;
  log: string;
  /** They preceded the `log`. */
  skippedLines: number;
  error?: string;
  runningCommit?: string;
  /** A source that is a `file` has none. */
  repository?: string;
  branch?: string;
  path?: string;
  /** The name of a secret. */
  credentials?: string;
  intervalSeconds: number;
  /** The source is only planned until a user deploys it. */
  hold: boolean;
  /** Whether the follower may build images. */
  builds: boolean;
  /** For a build. */
  cpus: number;
  /** For a build, in MiB. */
  mem: number;
  /** The follower's. */
  principal: string;
  /** It grows with each request to deploy. */
  request: number;
  hookCalls: number;
  fetchError?: string;
  knownHosts?: string;
  submodules?: string;
  /** Always true. The followers of release 3.5 read it. */
  needsSubmodules: boolean;
  followerVersion?: string;
  /** Why the follower does not run. */
  waitReason?: string;
  /** For `ifVersion=`. */
  stamp?: string;
  /** Who asked for it. */
  user?: string;
  /** This and the following keys need the right to deploy. */
  variables?: string;
  file?: string;
  hookUrl?: string;
  /** The path whose request makes the follower fetch. */
  hook?: string;
}

/**
 * The answer to the requests for `/volumes`, `/named-volumes` and `/volume-search`, except `POST
 * /volumes/<id>::restore`.
 */
export interface VolumeList {
  volumes: Volume[];
  /** About a deletion without `keep=`. */
  warning?: string;
}

/** A persistent volume of an instance, or a copy of a named volume. */
export interface Volume {
  kind: "persistent" | "named";
  appId?: string;
  name: string;
  copyId?: string;
  instanceId?: string;
  persistenceId?: string;
  role?: string;
  /** That of its disk. */
  type?: string;
  /** In MiB. */
  size?: number;
  host: string;
  agentId: string;
  agentGone?: boolean;
  /** The states are those of `mesos volume list`. */
  state: string;
  /** It is a former copy with writes that the volume lacks, and never expires. */
  laterWrites?: boolean;
  /** Why a named volume is closed or has failed. */
  reason?: string;
  /** The apps that use it. */
  apps?: string[];
  /** If it belongs to one of several replicas. */
  replica?: string;
  /** The host of a named volume has left the cluster. */
  hostRemoved?: boolean;
  /** Its host is lost, and no other replica has its data. */
  allReplicasLost?: boolean;
  /** This key and the next six decide the advice for a silent host or for `laterWrites`. */
  noBackup?: boolean;
  /** Each replica has its own latest backup. */
  severalBackups?: boolean;
  neededReplica?: boolean;
  /** The name by which a restore finds the `lastBackup`. */
  backupOf?: string;
  /** The volume, which may be a companion, that lists such a transfer. */
  runningTransferOf?: string;
  /** Likewise. */
  failedRestoreOf?: string;
  lastBackup?: string;
  createdAt: string;
  expiresAt?: string;
  /** The latest measurement. */
  usedBytes?: number;
  measuring: boolean;
  /** How full its disk is, if that is nearly full and the volume has much of it. */
  fillsDiskPercent?: number;
  hostSilent?: boolean;
  /** That of a silent host, which the masters may no longer know. */
  hostName?: string;
  /** In the answer to the deletion of a named volume. */
  restorable?: boolean;
  /** When a former copy ceased to be the current one. */
  replacedAt?: string;
  /** The `kind` and the `backup` of that transfer, while it is listed. */
  replacedBy?: string;
  replacedByBackup?: string;
}

/** The answer to the requests for `/replicas/<id>`. */
export interface ReplicaList {
  replicas: Replica[];
  /** Why some are not healthy. */
  reason: string;
}

export interface Replica {
  /** Such as `/shop/pg-2`. */
  name: string;
  index: number;
  state:
    | "waiting"
    | "starting"
    | "healthy"
    | "unhealthy"
    | "unconfirmed"
    | "unreachable"
    | "stopping";
  volumes: string[];
  primary: boolean;
  host?: string;
  taskId?: string;
  /** No health check has a result. */
  unchecked?: boolean;
}

/** The answer to `GET /reservations`. */
export interface ReservationList {
  reservations: Reservation[];
}

/** A resident instance. It is also the answer to `PUT /reservations/<instance>`. */
export interface Reservation {
  instanceId: string;
  appId: string;
  /** Its last task. */
  taskId: string;
  inUse: boolean;
  host: string;
  slaveId: string;
  role: string;
  createdAt: string;
  goal: "run" | "keep" | "release";
  expiresAt?: string;
  /** It came from another cluster. */
  adopted: boolean;
  spare: boolean;
  /** Unless they are being released. */
  localVolumes?: LocalVolume[];
}

/** A persistent volume, in the form of Marathon's own API. */
export interface LocalVolume {
  runSpecId: string;
  persistenceId: string;
  containerPath: string;
  uuid: string;
}

/** The answer to `POST /detach/<instance>`. */
export interface Detachment {
  found: boolean;
}

/** The answer to `POST /files/<id>`. */
export interface Upload {
  digest: string;
}

/** The answer to the requests for `/transfers`, `/imports`, `/exports` and `/backup-schedules`. */
export interface TransferList {
  transfers: Transfer[];
  backups: Backups[];
  /** Why a request skips some volumes. */
  leftOut?: string[];
}

export interface Transfer {
  id: string;
  kind: "move" | "backup" | "restore" | "revert" | "import" | "export";
  volume: string;
  /** It is empty for a named volume. */
  instanceId: string;
  /** The id of the copy that was current at the start. */
  source: string;
  from: string;
  to: string;
  state: "queued" | "running" | "succeeded" | "failed";
  step: string;
  bytesDone: number;
  /** It is 0 if it is unknown. */
  bytesTotal: number;
  /** The new copy has become the current one. */
  switched: boolean;
  error: string;
  backup?: string;
  /** The causes of the `error`. */
  codes?: string[];
  /** The volumes that move with it. */
  companions?: string[];
  warnings?: string[];
  /** A restore with `--as` creates them. */
  newVolumes?: string[];
  /** The transfer that returns the volume's services to the source. */
  undoneBy?: string;
  /** If the volume stands for all of that service's replicas. */
  service?: string;
  /** The source never expires. */
  keptForGood?: boolean;
  /** Once it has switched. */
  sourceAgentId?: string;
  pausedSeconds?: number;
  startedAt: string;
  finishedAt?: string;
  stoppedSeconds?: number;
}

/** The backups of one volume. */
export interface Backups {
  volume: string;
  /** It is empty for a named volume. */
  instanceId: string;
  /** The service or project whose schedule it has. */
  scope?: string;
  /** It is empty except for administrators. */
  repository: string;
  /** It is 0 without a schedule. */
  everySeconds: number;
  keep: number;
  /** The time of day, in UTC. */
  atSeconds?: number;
  stopsUsers: boolean;
  /** The last backup is on the volume's own disk. */
  sameDisk: boolean;
  /** Another cluster writes the same backups. */
  secondCopy?: boolean;
  /** The other volumes of the last backup. */
  companions?: string[];
  /** Those of the last backup. */
  warnings?: string[];
  overdue: boolean;
  lastError: string;
  lastSuccess?: string;
  ids: string[];
  /** False for a volume that is deleted, or awaits its first use or its import. */
  hasData: boolean;
}
