// The complete list of the ways in which Marathon treats a Compose service
// differently from an app or a pod.
//
//   if (PoliciesOf(spec).restarts_in_place) ...
//
// The defaults are the behaviour of the original Marathon. Only encoding.cc
// decides the values, so other code asks for a behaviour, and never where a
// definition came from. A new difference needs a field here and a line there.

#ifndef QUORATE_CORE_DEFINITIONS_SPEC_SERVICE_POLICIES_H_
#define QUORATE_CORE_DEFINITIONS_SPEC_SERVICE_POLICIES_H_

#include "core/definitions/spec/run_spec.h"

namespace quorate::marathon {

struct ServicePolicies {
  // ---- Projects ----

  // It is deployed, versioned and rolled back with the project of its group,
  // and `mesos run` can start a copy of it.
  bool joins_project = false;
  // Messages speak of services, hosts and Compose's keys, and not of offers and
  // Marathon's fields.
  bool uses_compose_terms = false;
  // The command stores its secrets after the dry run, which therefore does not
  // report them as missing.
  bool brings_secrets = false;

  // ---- Deployments ----

  // Running instances adopt new policies, routes, dependencies and labels. Only
  // a change of the container replaces them.
  bool adopts_settings = false;
  // Its upgrade also waits for the one-shot apps that it depends on indirectly.
  bool awaits_indirect_migrations = false;
  // As a one-shot app, it cannot be removed while a stopped app still needs it.
  bool stays_while_owed = false;
  // A change that only stops such services stops the dependants first.
  bool stops_in_reverse_order = false;
  // A restart starts it if it is stopped.
  bool restart_starts_it = false;
  // Admission checks that its constraints leave it an agent.
  bool needs_eligible_agent = false;
  // It may crash at its first start, since it may be waiting for a database. A
  // deployment bears with that for a limited time; see verdict.h.
  bool has_time_to_settle = false;
  // Its sockets tell when an instance is ready, and when one may be stopped.
  bool is_judged_by_sockets = false;
  // A verified deployment fails unless clients can reach it; see verdict.h.
  bool must_answer = false;

  // ---- Containers ----

  // The agent restarts the container and keeps its files. Each instance has a
  // slot, which passes to its replacement; see slots.h.
  bool restarts_in_place = false;
  // A requested restart stops each instance first, so that its successor can
  // continue its files.
  bool keeps_files_in_restart = false;
  // It gets Marathon's variables only with the prefix QUORATE_, or if it reads
  // them.
  bool prefixes_variables = false;
  // Its workload records its creation, so that it never continues the files of
  // a deleted service with the same id.
  bool records_creation = false;
  // Its hooks are validated.
  bool has_hooks = false;

  // ---- Data ----

  // Its host paths hold data, so admission guards them as it guards volumes.
  bool keeps_data_in_host_paths = false;
  // Its image's VOLUMEs hold data. Each replica may get volumes for them, and
  // an instance with an unmounted one is not replaced on mere suspicion.
  bool keeps_data_in_image_volumes = false;
  // It may write to a volume beside a service of another name, without the key
  // external.shared.
  bool shares_volumes_by_name = false;
  // It may exchange a volume that it only reads for a new one.
  bool may_swap_read_only_volumes = false;
  // It is a problem if an instance changes an uploaded file.
  bool reports_written_files = false;

  // ---- Placement ----

  // New instances go to the emptiest hosts, and not to the fullest that fit.
  bool prefers_empty_hosts = false;
  // An instance that is replaced or started again prefers its former host.
  bool returns_to_its_host = false;
  // The instances on a suspected host are replaced even beyond the maximum
  // capacity, unless they have data; see lost_hosts.h.
  bool is_replaced_on_suspicion = false;
  // A drain stops a single instance that is tied to a volume, even if its
  // upgrades start first.
  bool yields_to_drain = false;

  // ---- Networks ----

  // Sidecars may share its network namespace.
  bool takes_sidecars = false;
  // Inside an instance, the service's name leads to that instance first.
  bool resolves_own_name = false;
  // While it has one replica, other services see that under the address of its
  // name.
  bool calls_from_its_address = false;
  // It may have fixed host ports that agents do not offer; see networking.h.
  bool takes_unoffered_ports = false;
  // Load balancers pass each client of a TCP port on, even if their checks have
  // found that port closed.
  bool gets_every_client = false;

  bool operator==(const ServicePolicies&) const = default;
};

ServicePolicies PoliciesOf(const RunSpec& spec);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_SPEC_SERVICE_POLICIES_H_
