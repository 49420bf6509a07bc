// io::Images on skopeo, mesos-unpack and overlayfs.

#ifndef QUORATE_PROD_CONTAINERS_IMAGES_SKOPEO_IMAGES_H_
#define QUORATE_PROD_CONTAINERS_IMAGES_SKOPEO_IMAGES_H_

#include <memory>
#include <string>

#include "io/images.h"
#include "prod/event_loop.h"

namespace quorate::prod {

// `launcher_dir` holds mesos-unpack.
std::unique_ptr<io::Images> NewSkopeoImages(EventLoop* loop,
                                            const std::string& launcher_dir);
// Also trusts the certificate authority of the masters, which serve built
// images.
std::unique_ptr<io::Images> NewSkopeoImages(EventLoop* loop,
                                            const std::string& launcher_dir,
                                            const std::string& ca_file);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_IMAGES_SKOPEO_IMAGES_H_
