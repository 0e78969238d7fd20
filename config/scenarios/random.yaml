description: An installation, faults and commands that the seed selects
installation: random
duration: 9m
overwatches: 3
random_steps: 9
