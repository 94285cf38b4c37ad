#ifndef STOAT_CTRAPS_H
#define STOAT_CTRAPS_H

/// Calls `body`, and returns 1 if it returned or 0 if it executed a trap instruction.
///
/// After a trap nothing that `body` was doing is finished or released, so it must hold no lock, and
/// the values that it was changing must never be used again. Traps elsewhere end the process.
int stoat_catch_trap(void (*_Nonnull body)(void *_Nonnull), void *_Nonnull context);

#endif
