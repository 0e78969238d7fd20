# opengslb simulate --scenario FILE --seed 931089
description: "Law 5: a host whose pages fail loses its AAAA record, although the standby has none"
configuration:
  dns: { zones: [ gslb.example.com ] }
  overwatch: { notifications: { group_wait: 8s } }
  regions:
    - name: site-1
      health_check: { interval: 5s, timeout: 4s, path: /health }
      servers:
        - { service: "*.apps.gslb.example.com", address: 10.0.1.1 }
        - { service: "*.apps.gslb.example.com", address: fd00:1::1 }
    - name: site-2
      health_check: { interval: 5s, timeout: 4s, path: /health }
      servers:
        - { service: "*.apps.gslb.example.com", address: 10.0.2.1 }
        - { service: "*.apps.gslb.example.com", address: fd00:2::1 }
  domains: [ { name: "*.apps.gslb.example.com", regions: [ site-1, site-2 ], ttl: 10, routing_algorithm: failover } ]
installation: init
duration: 8m
overwatches: 1
access_logs:
  - { address: 10.0.1.1, format: combined }
spare_servers:
  - { service: "*.apps.gslb.example.com", address: 10.0.9.1, port: 80 }
zone_at_provider: true
steps:
  - at: 1m27s
    for: 2m
    run: { on: ow-1, command: drain fd00:2::1 --reason work --wait, at_end: undrain fd00:2::1 }
  - { at: 1m51s, for: 2m, disk_full: ow-1 }
  - { at: 7m37s, for: 2m, pages_fail: { server: 10.0.1.1, share: 100% } }
