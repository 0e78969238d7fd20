# opengslb simulate --scenario FILE --seed 2001073
description: "Law 7: status stays critical while a record that a person has edited has no check"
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
  domains:
    - name: "*.apps.gslb.example.com"
      regions: [ site-1, site-2 ]
      ttl: 30
      routing_algorithm: failover
      failback: delay
      failback_delay: 1m
installation: init
duration: 4m45s
hosts:
  - { address: 10.0.1.1 }
  - { address: 10.0.2.1 }
spare_servers:
  - { service: "*.apps.gslb.example.com", address: 10.0.9.1, port: 80 }
zone_at_provider: true
steps:
  - { at: 1m36s, for: 5s, log_lost: ow-2 }
  - { at: 2m30s, for: 3m30s, block: { from: ow-1, to: [ ow-2 ] } }
  - { at: 2m58s, for: 3m, down: all }
  - { at: 3m18s, for: 3m, record_edited: { name: "*.apps.gslb.example.com", to: [ 10.0.9.1 ] } }
  - { at: 4m42s, for: 45s, down: 10.0.2.1 }
