#include "checksum.h"

#if defined(__x86_64__)

__attribute__((target("sse4.2"))) static unsigned int advance(
    unsigned long long state, const unsigned char *bytes, long count) {
  for (; count >= 8; bytes += 8, count -= 8) {
    unsigned long long word;
    __builtin_memcpy(&word, bytes, 8);
    state = __builtin_ia32_crc32di(state, word);
  }
  for (; count > 0; bytes++, count--) state = __builtin_ia32_crc32qi(state, *bytes);
  return state;
}

int stoat_advance_crc32c(unsigned int *state, const void *bytes, long count) {
  if (!__builtin_cpu_supports("sse4.2")) return 0;
  *state = advance(*state, bytes, count);
  return 1;
}

#else

int stoat_advance_crc32c(unsigned int *state, const void *bytes, long count) { return 0; }

#endif
