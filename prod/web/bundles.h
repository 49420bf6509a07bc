// The web UI, built from prod/web/src and embedded in the programs. The three
// bundles differ only in the name of the program in their page.

#ifndef QUORATE_PROD_WEB_BUNDLES_H_
#define QUORATE_PROD_WEB_BUNDLES_H_

#include "core/base/web/bundle.h"

namespace quorate::prod {

const web::Bundle& MasterUi();
const web::Bundle& MarathonUi();
const web::Bundle& ChronosUi();

}  // namespace quorate::prod

#endif  // QUORATE_PROD_WEB_BUNDLES_H_
