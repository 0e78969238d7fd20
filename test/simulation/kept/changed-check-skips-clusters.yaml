# opengslb simulate --scenario FILE --seed 1
description: "Law 2: the path that a command gives to the check of a name reaches the load balancers of its clusters"
installation: init
overwatches: 1
duration: 81s
configuration:
  dns: { zones: [example.com] }
  regions: [{ name: eu, health_check: { interval: 5s } }, { name: us, health_check: { interval: 5s } }]
  domains: [{ name: app.example.com, regions: [eu, us] }]
clusters:
  - { name: k8s-eu, region: eu, load_balancers: [10.0.1.80], names: [app.example.com] }
  - { name: k8s-us, region: us, load_balancers: [10.0.2.80], names: [app.example.com] }
steps:
  - { at: 10s, run: { on: ow-1, command: names set app.example.com health_check.path=/shop } }
  - { at: 80s, pages_fail: { server: 10.0.1.80, share: 100%, seen_by: { path: /shop } } }
