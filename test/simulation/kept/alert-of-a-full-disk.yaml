# opengslb simulate --scenario FILE --seed 2008096
description: "Law 7: the only overwatch forgets an alert that it sent with a full disk before a restart"
configuration:
  regions:
    - name: eu
      health_check: { interval: 3s, timeout: 2s, path: /health }
      servers:
        - { service: "*.apps.gslb.example.com", address: 10.0.1.1, weight: 100 }
        - { service: db.gslb.example.com, address: 10.0.1.1, weight: 100 }
      capacity: 150%
    - name: us
      health_check: { interval: 3s, timeout: 2s, path: /health }
      servers:
        - { service: "*.apps.gslb.example.com", address: 10.0.2.1, weight: 0 }
        - { service: db.gslb.example.com, address: 10.0.2.1, weight: 100 }
      capacity: 150%
  domains:
    - name: "*.apps.gslb.example.com"
      regions: [ eu, us ]
      ttl: 5
      public: true
      routing_algorithm: sticky
      when_all_unhealthy: last_healthy
      address_families: ipv4_first
    - name: db.gslb.example.com
      regions: [ eu, us ]
      ttl: 10
      public: true
      routing_algorithm: failover
      failback: manual
  dns: { zones: [ gslb.example.com ] }
  overwatch: { stale: { remove_after: 30s }, notifications: { group_wait: 8s } }
installation: init
duration: 7m30s
overwatches: 1
spare_servers:
  - { service: "*.apps.gslb.example.com", address: 203.0.113.91, port: 80 }
  - { service: db.gslb.example.com, address: 203.0.113.91, port: 80 }
steps:
  - { at: 53s, for: 45s, disk_full: ow-1 }
  - { at: 1m22s, for: 4m38s, block: { from: overwatches, to: [ servers ] } }
  - { at: 1m24s, for: 3m, disk_full: ow-1 }
  - { at: 2m1s, for: 3m59s, disk_full: ow-1 }
  - { at: 2m19s, for: 5s, block: { from: ow-1, to: [ servers ] } }
  - { at: 2m59s, for: 45s, power_cut: ow-1 }
  - { at: 3m53s, for: 2m, stop: ow-1 }
  - { at: 3m57s, for: 20s, crash: ow-1 }
peers: true
