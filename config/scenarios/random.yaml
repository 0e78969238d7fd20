description: An installation, faults and commands that the seed selects
installation: random
duration: 150s
hold: 70s
heal: 35s
overwatches: 3
random_steps: 6
