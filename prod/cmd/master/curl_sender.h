// Calls webhooks with libcurl, which also honours https_proxy and no_proxy.

#ifndef QUORATE_PROD_CMD_MASTER_CURL_SENDER_H_
#define QUORATE_PROD_CMD_MASTER_CURL_SENDER_H_

#include <memory>

#include "core/protocol/problems/sender.h"

namespace quorate::prod {

std::shared_ptr<const problems::Sender> NewCurlSender();

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MASTER_CURL_SENDER_H_
