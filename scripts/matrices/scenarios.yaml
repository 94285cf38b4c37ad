# Every library scenario that the installed RabbitMQ can run; scripts/soak/scenarios runs this file.
# For another version, add the option rabbitmq. The upgrade scenarios also need upgrade-to.
seeds: 1..3
options:
  expect: scenario
matrix:
  scenario: all
