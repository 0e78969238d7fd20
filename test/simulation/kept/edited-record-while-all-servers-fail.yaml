# opengslb simulate --scenario FILE --seed 2001092
description: "Law 7: all servers fail, and a person edits the published record to an address without a check"
configuration:
  dns: { zones: [ gslb.example.com ] }
  overwatch: { notifications: { group_wait: 8s } }
  regions:
    - name: site-1
      health_check: { interval: 5s, timeout: 4s, path: /health }
      servers: [ { service: www.gslb.example.com, address: 10.0.1.1 } ]
    - name: site-2
      health_check: { interval: 5s, timeout: 4s, path: /health }
      servers: [ { service: www.gslb.example.com, address: 10.0.2.1 } ]
  domains: [ { name: www.gslb.example.com, regions: [ site-1, site-2 ], ttl: 10, routing_algorithm: round-robin } ]
  webhooks: [ { name: chat, url: https://hooks.example.com/ } ]
installation: init
duration: 2m40s
hosts:
  - { address: 10.0.1.1 }
  - { address: 10.0.2.1 }
spare_servers:
  - { service: www.gslb.example.com, address: 10.0.9.1, port: 80 }
zone_at_provider: true
steps:
  - { at: 52s, for: 3m, down: all }
  - { at: 1m36s, for: 3m, record_edited: { name: www.gslb.example.com, to: [ 10.0.9.1 ] } }
  - { at: 1m51s, for: 45s, down: 10.0.2.1 }
  - { at: 2m14s, for: 45s, down: 10.0.1.1 }
  - { at: 2m22s, for: 10s, crash: ow-1 }
  - { at: 2m32s, for: 5s, clock_step: { node: ow-2, by: 2h } }
  - { at: 2m33s, for: 2s, power_cut: ow-2 }
