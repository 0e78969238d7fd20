# What both gates do: they install the programs that tests need, and run stages. Each stage prints one line with its time. The first
# failure ends the gate, and so does a stage that leaves a process running, or a test that is skipped because a program is missing.
# shellcheck shell=bash
set -euo pipefail

# These Debian packages are those of `.ci/run`. `.ci/release` adds its own.
packages=(
  # Network namespaces, packet filters, and tools of the gates and of tests.
  iproute2 nftables procps shellcheck strace faketime curl openssl systemd zsh fish build-essential
  # Stores of leases.
  postgresql etcd-server
  # A nameserver, a validating resolver and DNS tools.
  nsd unbound bind9-dnsutils bind9-utils ldnsutils
  # Monitoring, proxies, and the browser.
  prometheus prometheus-alertmanager nginx caddy tinyproxy-bin microsocks chromium-headless-shell
)

readonly run_id="$$-${EPOCHSECONDS}"
work=$(mktemp -d)
# Some tests run the Node in this folder as another user.
chmod go+x "$work"
readonly work report="${work}/report"
touch "$report"
background=

node_package="node-linux-$(node -p process.arch)"
oldest_node=$(node -p 'require("./package.json").engines.node.replace(">=", "")')
readonly node_package oldest_node
export OPENGSLB_OLDEST_NODE="${work}/node_modules/${node_package}/bin/node"
export OPENGSLB_TRAEFIK="${work}/conda/bin" OPENGSLB_KUBERNETES="${work}/conda/bin"
# Each property has the default seed, and the number of tries of its gate.
unset OPENGSLB_PROPERTY_TIMES OPENGSLB_SEED

# The command for all tests but those of `npm run lint` and `npm test`.
# shellcheck disable=SC2034,SC2054
readonly slower_tests=(
  node scripts/run-tests.mjs --complete --report "$report" --minutes 120 --file-minutes 15
  --folders test/contract,test/e2e,test/installation,test/integration,test/property,test/releases,test/simulation
  --together test/integration/modules,test/property,test/simulation
)

# survivors ID: whatever a stage starts inherits its ID, so it is found even where it has left its parent and its group.
survivors() {
  local file pid
  for file in $(grep -lsz "^OPENGSLB_CI_RUN=$1\$" /proc/[0-9]*/environ || true); do
    pid=${file#/proc/}
    echo "${pid%/environ}"
  done
}

# listed TITLE: prints the lines of standard input below the title.
listed() {
  echo "--- $1"
  sed 's/^/    /' | grep . || echo "    none"
}

finish() {
  local pid
  for pid in $background $(survivors "${run_id}-.*"); do kill -KILL "$pid" 2>/dev/null || true; done
  mkdir -p coverage
  sed -n 's/^time //p' "$report" | sort -k4 >coverage/times.txt
  sort -k3,3rn coverage/times.txt | sed -n 1,10p | listed "gate, seconds and CPU seconds of the costliest files; coverage/times.txt has all"
  sed -n 's/^skip //p' "$report" | listed "skipped tests"
  rm -rf "$work"
}
trap finish EXIT
trap 'exit 130' INT
trap 'exit 143' TERM

# stage NAME MINUTES COMMAND...
stage() {
  local name=$1 seconds=$(($2 * 60)) id="${run_id}-${BASHPID}" start=$SECONDS code=0 left
  shift 2
  echo "==> ${name}"
  OPENGSLB_CI_RUN=$id timeout --kill-after=10 "$seconds" "$@" || code=$?
  left=$(survivors "$id")
  if [ "$code" -eq 124 ] || [ "$code" -eq 137 ]; then
    echo "<== ${name}: FAILED, not done after ${seconds} s"
  elif [ "$code" -ne 0 ]; then
    echo "<== ${name}: FAILED with code ${code} after $((SECONDS - start)) s"
  elif [ -n "$left" ]; then
    echo "<== ${name}: FAILED, it left processes running:"
    ps -o pid,args -p "$(echo "$left" | paste -sd,)" || true
  else
    echo "<== ${name}: ok in $((SECONDS - start)) s"
    return
  fi
  exit 1
}

# together FIRST SECOND: runs two functions at the same time. The output of the second follows that of the first.
together() {
  local code=0
  "$2" >"${work}/output" 2>&1 &
  background=$!
  "$1"
  wait "$background" || code=$?
  background=
  cat "${work}/output"
  return "$code"
}

# Without their daemons: where nothing else has a policy for that, ours forbids to start them meanwhile.
readonly apt_install='
  policy=/usr/sbin/policy-rc.d
  if [ ! -e "$policy" ]; then
    trap "rm -f $policy" EXIT
    printf "#!/bin/sh\nexit 101\n" >"$policy"
    chmod +x "$policy"
  fi
  apt-get -qq update
  DEBIAN_FRONTEND=noninteractive apt-get -qq install --no-install-recommends -y "$@"'

install_peers() {
  local package missing=() as_root=()
  for package in "${packages[@]}"; do
    if [ "$(dpkg-query -Wf '${db:Status-Status}' "$package" 2>/dev/null)" != installed ]; then missing+=("$package"); fi
  done
  if [ "$(id -u)" -ne 0 ]; then as_root=(sudo); fi
  if [ "${#missing[@]}" -gt 0 ]; then stage "apt-get install" 10 "${as_root[@]}" sh -ec "$apt_install" sh "${missing[@]}"; fi
  # Debian has no package of Traefik, Helm, oauth2-proxy or the servers of Kubernetes, and Compose 1 only.
  stage "micromamba create" 8 micromamba create --quiet --yes --prefix "${work}/conda" --channel conda-forge traefik=3.7 docker-compose oauth2-proxy=7 \
    kubernetes-{server,node,client}=1.34 kubernetes-helm=4.2
  # The package contains the program, so that its installation downloads nothing else.
  stage "npm install ${node_package}" 3 npm install --no-progress --no-save --no-package-lock --ignore-scripts --prefix "$work" "${node_package}@${oldest_node}"
  stage "build the newest release" 5 node test/releases/build-release.ts
}
