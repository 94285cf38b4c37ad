#ifndef STOAT_CSCRIPTS_H
#define STOAT_CSCRIPTS_H

/// The text of scripts/rabbitmq, which an installed program needs without a checkout.
const char *_Nonnull stoat_debian_script(void);

#endif
