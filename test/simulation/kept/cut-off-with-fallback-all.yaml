# opengslb simulate --scenario FILE --seed 2007021
description: "Law 2: with when_all_unhealthy: all, a host that is only cut off is answered beside the failed own one"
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
      ttl: 60
      routing_algorithm: failover
      failback: delay
      failback_delay: 1m
      when_all_unhealthy: all
  webhooks: [ { name: chat, url: https://hooks.example.com/ } ]
installation: init
duration: 3m20s
hosts:
  - { address: 10.0.1.1 }
  - { address: 10.0.2.1 }
spare_servers:
  - { service: "*.apps.gslb.example.com", address: 10.0.9.1, port: 80 }
zone_at_provider: true
steps:
  - { at: 1m14s, for: 2m, block: { from: ow-1, to: [ ow-2 ] } }
  - { at: 1m55s, for: 3m, slow_link: { from: ow-1, only: peers, by: 5s } }
  - { at: 2m34s, for: 1m, down: 10.0.1.1 }
