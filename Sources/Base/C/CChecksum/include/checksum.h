#ifndef STOAT_CCHECKSUM_H
#define STOAT_CCHECKSUM_H

/// Advances the state of a CRC-32C over `count` bytes by the processor's own instruction. Returns 0
/// and does nothing where the processor has none.
int stoat_advance_crc32c(unsigned int *state, const void *bytes, long count);

#endif
