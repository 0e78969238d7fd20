# opengslb simulate --scenario FILE --seed 946025
description: "Law 7: a primary that is held as an outlier dies, which leaves one server"
configuration:
  dns: { zones: [ gslb.example.com ] }
  overwatch: { notifications: { group_wait: 8s } }
  regions:
    - name: site-1
      health_check: { interval: 5s, timeout: 4s, path: /health, type: icmp }
      servers: [ { service: www.gslb.example.com, address: 10.0.1.1 } ]
    - name: site-2
      health_check: { interval: 5s, timeout: 4s, path: /health, type: icmp }
      servers: [ { service: www.gslb.example.com, address: 10.0.2.1 } ]
  domains: [ { name: www.gslb.example.com, regions: [ site-1, site-2 ], ttl: 30, routing_algorithm: failover } ]
  webhooks: [ { name: chat, url: https://hooks.example.com/ } ]
installation: init
hosts:
  - { address: 10.0.1.1 }
  - { address: 10.0.2.1 }
spare_servers:
  - { service: www.gslb.example.com, address: 10.0.9.1, port: 80 }
zone_at_provider: true
steps:
  - { at: 1m40s, for: 5m, failing: { server: 10.0.1.1, share: 50% } }
  - { at: 3m20s, for: 5m, down: 10.0.1.1 }
