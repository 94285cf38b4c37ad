#include "traps.h"

#include <pthread.h>
#include <setjmp.h>
#include <signal.h>
#include <stddef.h>

static _Thread_local sigjmp_buf *volatile catcher;
static _Thread_local int is_prepared;
static struct sigaction earlier_illegal, earlier_trap;
static pthread_once_t installed = PTHREAD_ONCE_INIT;

static void on_trap(int number) {
  if (catcher != NULL) siglongjmp(*catcher, 1);
  // The instruction is executed again on return, and then reaches the earlier handler.
  sigaction(number, number == SIGILL ? &earlier_illegal : &earlier_trap, NULL);
}

static void install(void) {
  // With SA_NODEFER there is no signal mask to restore, which would cost a system call per call.
  struct sigaction action = {.sa_handler = on_trap, .sa_flags = SA_NODEFER};
  sigemptyset(&action.sa_mask);
  sigaction(SIGILL, &action, &earlier_illegal);
  sigaction(SIGTRAP, &action, &earlier_trap);
}

// A trap on a thread that blocks its signal ends the process without calling the handler.
static void prepare_thread(void) {
  pthread_once(&installed, install);
  sigset_t traps;
  sigemptyset(&traps);
  sigaddset(&traps, SIGILL);
  sigaddset(&traps, SIGTRAP);
  pthread_sigmask(SIG_UNBLOCK, &traps, NULL);
  is_prepared = 1;
}

int stoat_catch_trap(void (*_Nonnull body)(void *_Nonnull), void *_Nonnull context) {
  if (!is_prepared) prepare_thread();
  sigjmp_buf buffer;
  if (sigsetjmp(buffer, 0) != 0) {
    catcher = NULL;
    return 0;
  }
  catcher = &buffer;
  body(context);
  catcher = NULL;
  return 1;
}
