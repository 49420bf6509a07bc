// The part of `auth` that core/wire needs too, and which lies below both.

#ifndef QUORATE_CORE_AUTH_SECRET_H_
#define QUORATE_CORE_AUTH_SECRET_H_

#include "core/crypto/secret.h"  // IWYU pragma: export

#endif  // QUORATE_CORE_AUTH_SECRET_H_
