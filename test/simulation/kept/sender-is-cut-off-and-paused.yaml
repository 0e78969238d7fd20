# opengslb simulate --scenario FILE --seed 946024
description: "Law 7: an overwatch that is cut off sends a message and is paused, so its peer cannot know of that message"
configuration:
  dns: { zones: [ gslb.example.com ] }
  overwatch: { notifications: { group_wait: 8s } }
  regions:
    - name: site-1
      health_check: { interval: 5s, timeout: 4s, path: /health }
      servers: [ { service: "*.apps.gslb.example.com", address: 10.0.1.1 } ]
    - name: site-2
      health_check: { interval: 5s, timeout: 4s, path: /health }
      servers: [ { service: "*.apps.gslb.example.com", address: 10.0.2.1 } ]
  domains: [ { name: "*.apps.gslb.example.com", regions: [ site-1, site-2 ], ttl: 60, routing_algorithm: round-robin } ]
  webhooks: [ { name: chat, url: https://hooks.example.com/ } ]
installation: init
duration: 13m17s
hosts:
  - { address: 10.0.1.1 }
  - { address: 10.0.2.1 }
spare_servers:
  - { service: "*.apps.gslb.example.com", address: 10.0.9.1, port: 80 }
zone_at_provider: true
steps:
  - { at: 1m17s, for: 6m, block: { from: ow-1, to: [ ow-2, zone ] } }
  - { at: 2m29s, for: 3m, pause: ow-1 }
  - { at: 2m29s, for: 1m, down: 10.0.1.1 }
  - { at: 4m11s, for: 5m, stall: { part: disk, of: ow-2 } }
  - { at: 4m11s, for: 1m, down: 10.0.1.1 }
  - { at: 4m12s, for: 1s, crash: ow-2 }
  - { at: 5m9s, for: 2m, run: { on: ow-2, command: mute ow-2 --for 1h, at_end: mute ow-2 --end } }
