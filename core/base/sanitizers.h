// Defines KZ_ASAN and KZ_TSAN as 1 or 0, depending on the sanitizer in use. g++ and clang expose this differently.
#pragma once

#ifdef __has_feature
#define KZ_ASAN __has_feature(address_sanitizer)
#define KZ_TSAN __has_feature(thread_sanitizer)
#elif defined(__SANITIZE_ADDRESS__)
#define KZ_ASAN 1
#define KZ_TSAN 0
#elif defined(__SANITIZE_THREAD__)
#define KZ_ASAN 0
#define KZ_TSAN 1
#else
#define KZ_ASAN 0
#define KZ_TSAN 0
#endif
