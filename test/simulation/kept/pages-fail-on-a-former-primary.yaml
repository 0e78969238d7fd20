# opengslb simulate --scenario FILE --seed 901268
description: "Law 7: the pages of a standby fail for the last visitors whom the provider still sends there"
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
  domains: [ { name: "*.apps.gslb.example.com", regions: [ site-1, site-2 ], ttl: 30, routing_algorithm: failover } ]
  webhooks: [ { name: chat, url: https://hooks.example.com/ } ]
installation: init
duration: 9m13s
hosts:
  - { address: 10.0.1.1 }
  - { address: 10.0.2.1 }
access_logs:
  - { address: 10.0.1.1, format: combined }
  - { address: 10.0.2.1, format: combined }
spare_servers:
  - { service: "*.apps.gslb.example.com", address: 10.0.9.1, port: 80 }
zone_at_provider: true
steps:
  - { at: 1m13s, for: 30s, block: { from: ow-1, to: [ ow-2, zone ] } }
  - { at: 2m13s, for: 30s, block: { from: ow-1, to: [ ow-2, zone ] } }
  - { at: 7m47s, for: 3m20s, pages_fail: { server: 10.0.2.1, share: 20% } }
  - { at: 7m47s, for: 3m20s, scanner: 10.0.1.1 }
  - { at: 7m47s, for: 3m20s, access_log_rotated: { address: 10.0.2.1, truncate: false } }
