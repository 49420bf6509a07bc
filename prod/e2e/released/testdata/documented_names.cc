// The headers and names that the example framework of 3.5 shows, as a user's
// file would spell them. Do not adapt this file to a renaming.

#include "core/flags/flags.h"
#include "core/resources/resources.h"
#include "core/scheduler/scheduler.h"
#include "prod/environment.h"
#include "prod/event_loop.h"
#include "prod/options/common.h"
#include "prod/program.h"

namespace framework_names {

using mesos::v1::FrameworkInfo;
using quorate::Resources;
using quorate::election::MasterLocation;
using quorate::flags::FlagSet;
using quorate::io::Duration;
using quorate::io::Environment;
using quorate::io::kExitFailure;
using quorate::io::kExitOk;
using quorate::io::Timer;
using quorate::options::ResolveMasters;
using quorate::scheduler::Driver;
using quorate::scheduler::Scheduler;

}  // namespace framework_names

namespace program_names {

using quorate::prod::Environment;
using quorate::prod::EventLoop;
using quorate::prod::FailUsage;
using quorate::prod::InitLogging;
using quorate::prod::LoadFlags;

}  // namespace program_names
