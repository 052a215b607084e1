# The commands of each part. .ci/run reads this file, and sets the variables that it uses.
# `set -e` has no effect in these functions, because their caller tests the result.
# shellcheck shell=bash disable=SC2154

check() { # PART
  if declare -F "check_$1" >/dev/null; then
    "check_$1"
  elif [[ $1 == k8s-* ]]; then
    e2e "$1"
  else
    listed_tests "$1"
  fi
}

# Each linter uses one processor, so two run at a time. `mvn verify` then finds the classes compiled.
check_lint() {
  local code=0
  rm -rf target/error-prone # Maven would skip the sources that it has seen
  mkdir -p target/classes target/test-classes # javac warns of a class path that does not exist yet
  start_in_background 0 lint_sources
  step '  compile' maven test-compile && step '  Error Prone, tests' error_prone test || code=1
  step '  modules' modules || code=1
  await_background || code=1
  return $code
}

lint_sources() {
  local code=0
  step '  parts of e2e/run' has_all_e2e_parts || code=1
  step '  scripts' .ci/lint || code=1
  step '  format and libraries' maven -Plint validate || code=1
  step '  Error Prone, main' error_prone main || code=1
  return $code
}

has_all_e2e_parts() {
  diff -u --label .ci/parts.ini <(.ci/parts plan | sed -n 's/^k8s-\([^ ]*\).*/\1/p' | sort) --label e2e/run <(e2e/run --parts | sort)
}

error_prone() { maven -Pslow "compiler:testCompile@error-prone-$1"; }

# Compiles the artifacts that have a pom of their own, with their tests.
modules() { maven -q -f client/java test-compile && maven -q -f testcontainers test-compile; }

# The README's command.
check_verify() {
  local code=0
  mvn verify || code=$?
  # shellcheck disable=SC2034 # for needs.sh
  prepared['jar']=$code
  report verify surefire: failsafe: && return $code
}

# Fails if a test has failed or skipped itself without a listed reason, or if a test of the part has not run.
report() { # PART RUN...
  local expected
  expected=$(parts expected "$1") && src/build/test-report --check --expect "$expected" "${@:2}"
}

listed_tests() ( # PART
  unit=$(parts unit "$1") && process=$(parts process "$1") || return
  [ -n "$(.ci/parts expected "$1")" ] || { echo "ci: the part $1 has neither tests nor a function in .ci/checks.sh" >&2 && return 1; }
  [ -n "$unit$process" ] || { echo "ci: earlier parts have all tests of $1" && return; }
  export AWS_EC2_METADATA_DISABLED=true
  if has_need "$1" s3; then
    trap 'src/build/s3-server stop target/s3; src/build/s3-tls-server stop target/s3-tls' EXIT
    variables=$(src/build/s3-server start target/s3 && src/build/s3-tls-server start target/s3-tls) || return
    eval "$variables"
  fi
  result=0 runs=() options=(-Pslow "-Dsurefire.reportNameSuffix=$1" "-DtempDir=surefire-$1" "-Dreplog.it.seed=$seed")
  if [ -n "$unit" ]; then
    runs+=("surefire:$1")
    [ "${schedule[$1]}" != background ] || options+=(-Dunit.seconds=7200)
    step "  $1, unit tests" maven "${options[@]}" "-Dtest=$unit" -Dunit.tags=slow surefire:test || result=1
  fi
  if [ -n "$process" ]; then
    runs+=("failsafe:$1")
    step "  $1, process tests" process_tests "${options[@]}" "-Dit.test=$process" || result=1
  fi
  report "$1" "${runs[@]}" && return $result
)

# Most parts have no test for some of the three executions.
process_tests() { # OPTION...
  local jvm
  jvm=$(java_in_own_session) || return
  rm -f target/failsafe-reports/failsafe-summary.xml # has the failures of earlier parts
  maven "$@" "-Djvm=$jvm" '-Dit.tags=!quick | slow' -Dfailsafe.failIfNoSpecifiedTests=false \
    failsafe:integration-test@{default,detection,load} failsafe:verify@default
}

# Prints the path of a java command that begins a session. Each of Maven's two test JVMs then has half of the machine for
# itself and its nodes, however many busy threads the other one starts.
java_in_own_session() {
  local command=$PWD/target/own-session/bin/java
  mkdir -p "${command%/*}" &&
    printf '#!/usr/bin/env bash\nexec env -u JAVA_HOME setsid -w %q "$@"\n' "${JAVA_HOME:+$JAVA_HOME/bin/}java" >"$command" &&
    chmod +x "$command" && echo "$command"
}

check_models() {
  MODEL_SECONDS=4800 model/check 'N=2, any number' 'unordered epochs' 'a store that lost' 'epoch check skipped'
}

check_benchmarks() (
  export REPLOG_COLLECT_CLASSES=false
  briefly=(--turns 3 --seconds 0.5 --warm-up 1)
  maven -Pjmh -Dmaven.test.skip=true '-Djmh=.* -foe true -f 1 -wi 0 -i 1 -r 100ms' process-classes &&
    bench/appends --only one --no-peers --beside . "${briefly[@]}" &&
    bench/reads --only short chat --no-ursula "${briefly[@]}" &&
    bench/copies --mib 16 --turns 3 &&
    bench/lifetime --streams 1200 --days 1 --seconds 0.1
)

check_packaging() {
  local code=0
  step '  supply chain' maven -Psupply-chain,sbom -DskipTests verify || code=1
  step '  files of a release' release_files || code=1
  step '  reproducible' src/build/reproducible || code=1
  step '  demo' .ci/deployments demo || code=1
  return $code
}

# Uses the jar and the SBOM that the step before has built.
release_files() (
  PATH=$E2E_HELM4:$PATH
  version=${image#*:} published=registry.example/account/replog
  maven -q -f client/java package && src/build/package "$version" $published account/replog &&
    src/build/try-release "$version" $published
)

check_compose() {
  .ci/deployments compose && docker build --tag "$image" . && maven -f testcontainers -Ddocker "-Dreplog.image=$image" verify
}

check_skaffold() { .ci/deployments helm skaffold; }

check_chart-values() { timeout --foreground 3000 k8s/install-values --image "$image"; }

check_k8s-basic() {
  local code=0
  step '  manifests' manifests || code=1
  e2e k8s-basic && return $code
}

# Lets the API server validate objects. It does not know the kinds that operators define, and a Pod needs an account that exists.
validate() {
  python3 -c 'import re, sys; print(*(text for text in re.split("(?m)^---$", sys.stdin.read())
    if not re.search("(?m)^kind: (ServiceMonitor|PrometheusRule|Issuer|Certificate|HTTPRoute)$", text)), sep="---")' |
    sed 's/^  serviceAccountName: .*/  serviceAccountName: default/' | kubectl create --dry-run=server --validate=strict --filename - >/dev/null
}

# Validates the chart with each set of values, and the plain manifests.
manifests() (
  helm lint --strict helm/replog && kubectl apply --dry-run=server --validate=strict --filename k8s/namespace.yaml || return
  for values in helm/replog/ci/*-values.yaml helm/replog/values-production.yaml src/test/resources/archive-values.yaml; do
    echo "ci: $values"
    helm template replog helm/replog --namespace default --values "$values" | validate || return
  done
  for file in k8s/claim.yaml k8s/install.yaml; do
    sed 's/namespace: replog$/namespace: default/' $file | validate || return
  done
)

e2e() ( # PART
  result=0 options=(--part "${1#k8s-}" --adapter "$adapter" --image "$image" --seed "$seed" --diagnostics "target/e2e/$1")
  if has_need "$1" released-image; then options+=(--released-image replog:released); fi
  if has_need "$1" s3; then
    trap 'src/build/s3-server stop target/e2e-s3' EXIT
    variables=$(src/build/s3-server start target/e2e-s3 "$E2E_HOST" 9350) || return
    eval "$variables"
    export E2E_S3_ENDPOINT=$TEST_S3_ENDPOINT
  fi
  timeout --foreground 3000 e2e/run "${options[@]}" | tee "target/$1.log" || result=1
  sed -nE 's/^(not run: .*|[0-9]+ of [0-9]+ steps .*)/ci: \1/p' "target/$1.log" >>"$ledger"
  return $result
)
