# The maximum number of times per second that each history shard polls its internal task queues. The default of 20 adds
# up to 50 ms to every step of a run.
history.transferProcessorMaxPollRPS:
  - value: 2000
history.timerProcessorMaxPollRPS:
  - value: 2000
history.outboundProcessorMaxPollRPS:
  - value: 2000
# How late a timer may fire, to allow for clock skew between history hosts. The default of one second is longer than the
# debounce delay before a status update. With several hosts, raise it to their maximum clock skew.
history.timerProcessorMaxTimeShift:
  - value: 10ms
