#ifndef QUORATE_CORE_BASE_WEB_BUNDLE_H_
#define QUORATE_CORE_BASE_WEB_BUNDLE_H_

#include "absl/strings/string_view.h"

namespace quorate::web {

// The files of one UI, each compressed with gzip. The bytes outlive the routes.
struct Bundle {
  absl::string_view page;    // ROOT
  absl::string_view script;  // ROOT + "static/ui.js"
  absl::string_view style;   // ROOT + "static/ui.css"
  absl::string_view icon;    // ROOT + "static/icon.svg"
};

}  // namespace quorate::web

#endif  // QUORATE_CORE_BASE_WEB_BUNDLE_H_
