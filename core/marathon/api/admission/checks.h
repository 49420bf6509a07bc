// The checks that have a file of their own. admission.cc says what each is for.

#ifndef QUORATE_CORE_MARATHON_API_ADMISSION_CHECKS_H_
#define QUORATE_CORE_MARATHON_API_ADMISSION_CHECKS_H_

#include "core/marathon/api/admission/review.h"

namespace quorate::marathon {

// constraints.cc
void CheckConstraints(Review& review);

// disks.cc
void CheckFullDisks(Review& review);

// mounts.cc
void CheckReplacedVolumes(Review& review);
void CheckRemovedMounts(Review& review);
void CheckAbandonedVolumes(Review& review);
void CheckInheritedVolumes(Review& review);
void CheckRestoredMounts(Review& review);
void CheckEarlierWriters(Review& review);
void CheckWritersTogether(Review& review);
void CheckServicesLeftOut(Review& review);
void CheckVolumeHosts(Review& review);
void AnnounceLeftData(Review& review);
void AnnounceDisposableFiles(Review& review);
void AnnounceLostFiles(Review& review);
void CheckWrittenFiles(Review& review);
void AnnounceNewVolumes(Review& review);

// outages.cc
void CheckSecretsOfStopped(Review& review);
void AnnounceOutages(Review& review);
void AnnounceDowngrades(Review& review);

// ports.cc
void CheckHostPorts(Review& review);
void CheckDaemonPorts(Review& review);
void CheckBindAddresses(Review& review);
void CheckUnofferedPorts(Review& review);
void CheckPublishedPorts(Review& review);
void CheckUdpPorts(Review& review);
void CheckRedirections(Review& review);
void CheckSidecars(Review& review);
void AnnounceKeptPorts(Review& review);

// shares.cc
void CheckMemoryShare(Review& review);
void CheckPortShare(Review& review);
void CheckDeploymentShare(Review& review);

// side_effects.cc
void AnnounceFilesOnClosedHosts(Review& review);
void AnnouncePlainText(Review& review);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_API_ADMISSION_CHECKS_H_
