description: An installation, faults and commands that the seed selects
installation: random
duration: 3m
hold: 90s
heal: 45s
overwatches: 3
random_steps: 6
