description: An installation, faults and commands that the seed selects
installation: random
duration: 150s
hold: 1m
heal: 30s
overwatches: 3
random_steps: 6
