name: stream-corrupt-segment
summary: Bits flip in the segment of one stream replica.
groups: [{types: [stream]}]
deadlines: {drain: 25s}
tail: 8s
steps:
  - {at: 4s, fault: corrupt-file, target: n3}
  - {after: 1s, fault: start, target: n3}
