#ifndef STOAT_CFUSE_SHIM_H
#define STOAT_CFUSE_SHIM_H

// Imported first, so that types such as struct stat remain members of Glibc and not of this module.
#pragma clang module import SwiftGlibc

// Only the low-level API: the high-level one calls dlopen and iconv, which a static program lacks.
// The linker still warns about dlopen, because libfuse3.a links the two APIs together.
#define FUSE_USE_VERSION 312
#include <fuse3/fuse_lowlevel.h>

// Swift does not import macros with arguments, and libfuse defines these as such in some versions.
static inline struct fuse_session *stoat_fuse_session(
    struct fuse_args *arguments, const struct fuse_lowlevel_ops *operations, void *context) {
  return fuse_session_new(arguments, operations, sizeof *operations, context);
}

static inline int stoat_fuse_loop(struct fuse_session *session, struct fuse_loop_config *config) {
  return fuse_session_loop_mt(session, config);
}

#endif
