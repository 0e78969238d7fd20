# opengslb simulate --scenario FILE --seed 2001063
description: "Law 7: an overwatch holds the primary and loses a standby, while the writer publishes the primary"
configuration:
  dns: { zones: [ gslb.example.com ] }
  overwatch: { notifications: { group_wait: 8s } }
  regions:
    - name: site-1
      health_check: { interval: 5s, timeout: 4s, path: /health }
      servers: [ { service: www.gslb.example.com, address: 10.0.1.1 }, { service: api.gslb.example.com, address: 10.0.1.1 } ]
    - name: site-2
      health_check: { interval: 5s, timeout: 4s, path: /health }
      servers: [ { service: www.gslb.example.com, address: 10.0.2.1 }, { service: api.gslb.example.com, address: 10.0.2.1 } ]
    - name: site-3
      health_check: { interval: 5s, timeout: 4s, path: /health }
      servers: [ { service: www.gslb.example.com, address: 10.0.3.1 }, { service: api.gslb.example.com, address: 10.0.3.1 } ]
  domains:
    - name: www.gslb.example.com
      regions: [ site-1, site-2, site-3 ]
      ttl: 30
      routing_algorithm: failover
      failback: delay
      failback_delay: 1m
    - { name: api.gslb.example.com, regions: [ site-1, site-2, site-3 ], ttl: 30, routing_algorithm: failover }
installation: init
duration: 4m45s
overwatches: 3
hosts:
  - { address: 10.0.1.1 }
  - { address: 10.0.2.1 }
  - { address: 10.0.3.1 }
spare_servers:
  - { service: www.gslb.example.com, address: 10.0.9.1, port: 80 }
  - { service: api.gslb.example.com, address: 10.0.9.1, port: 80 }
zone_at_provider: true
steps:
  - { at: 1m15s, for: 45s, block: { from: zone } }
  - { at: 1m31s, for: 45s, power_cut: ow-1 }
  - { at: 2m26s, for: 3m34s, pause: ow-3 }
  - { at: 2m26s, for: 1m, down: 10.0.1.1 }
  - { at: 3m27s, for: 2m, block: { from: ow-1, to: [ 10.0.2.1 ], only: checks } }
