# opengslb simulate --scenario FILE --seed 945177
description: "Law 3: a failback delay after a short partition writes nothing to the provider"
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
    - name: site-3
      health_check: { interval: 5s, timeout: 4s, path: /health }
      servers: [ { service: www.gslb.example.com, address: 10.0.3.1 } ]
  domains:
    - name: www.gslb.example.com
      regions: [ site-1, site-2, site-3 ]
      ttl: 10
      routing_algorithm: failover
      failback: delay
      failback_delay: 1m
installation: init
duration: 9m19s
overwatches: 3
hosts:
  - { address: 10.0.1.1 }
  - { address: 10.0.2.1 }
  - { address: 10.0.3.1 }
spare_servers:
  - { service: www.gslb.example.com, address: 10.0.9.1, port: 80 }
zone_at_provider: true
steps:
  - { at: 1m19s, for: 10s, block: { from: ow-1, to: [ ow-2, ow-3, zone ] } }
  - { at: 2m29s, for: 10s, block: { from: ow-1, to: [ ow-2, ow-3, zone ] } }
