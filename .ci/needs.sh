# Installs and builds what the parts need. .ci/run reads this file, and sets the variables that it uses.
# shellcheck shell=bash disable=SC2154

readonly image=replog:0.14.0
last_release=$(tail -n 1 src/build/releases | cut -d' ' -f1)
adapter='' is_cluster_up=''
declare -A prepared # the exit code, by need

has_need() { [[ " ${needs[$1]} " == *" $2 "* ]]; }

# Prints why this machine cannot have the part's cluster or Docker. Anything else that is missing fails the run.
can_run() {
  local tool
  if has_need "$1" cluster; then
    find_adapter
  elif has_need "$1" docker; then
    for tool in docker kind kubectl helm skaffold; do
      command -v $tool >/dev/null || { echo "there is no $tool" && return 1; }
    done
    [ "$(kubectl config current-context)" = kind-replog ] || { echo 'the context of kubectl is not kind-replog' && return 1; }
  fi
}

# Prints the adapter, or why there is none.
find_adapter() {
  local candidate why reasons=''
  case ${REPLOG_CLUSTER:-} in
    '') ;;
    none) echo 'REPLOG_CLUSTER is none' && return 1 ;;
    *) echo "$REPLOG_CLUSTER" && return ;;
  esac
  for candidate in .ci/clusters/*; do
    if why=$("$candidate" check); then echo "$PWD/$candidate" && return; fi
    reasons+="; ${candidate##*/}: $why"
  done
  echo "this machine cannot have a cluster$reasons"
  return 1
}

as_root() {
  if [ "$(id -u)" -eq 0 ]; then "$@"; else sudo -n "$@"; fi
}

install() {
  echo "ci: installing $*"
  as_root apt-get update -qq
  as_root env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "$@"
}

# .ci/run itself needs these.
install_basics() { { command -v git && command -v python3; } >/dev/null || install git python3; }

install_tools() { # PART...
  local name need tool all='' missing=()
  local tools=(curl openssl gcc mkfs.ext4:e2fsprogs) packages=(libc6-dev) required=(mvn)
  # SystemErrorTest needs the translated messages of the C library. Ubuntu has no libc-l10n.
  grep -qsx ID=ubuntu /etc/os-release || packages+=(libc-l10n)
  for name; do all+=" ${needs[$name]} "; done
  for need in $all; do
    case $need in
      packagers) tools+=(npm) packages+=(python3-venv) ;;
      linters) tools+=(shellcheck npm) packages+=(python3-venv) ;;
      clients)
        tools+=(npm) required+=(go micromamba)
        packages+=(python3-venv nginx-light collectd-core libyajl2 python3-requests python3-httpx)
        ;;
      browser) tools+=(chromium) required+=(/usr/bin/chromium) ;;
      faketime) packages+=(libfaketime) ;;
      promtool) tools+=(promtool:prometheus) ;;
      grafana) tools+=(npm) ;;
      haproxy) packages+=(haproxy) ;;
      spin) tools+=(spin) ;;
      go) required+=(go) ;;
      s3 | helm4) required+=(micromamba) ;;
      docker) ;;
      *) declare -F "prepare_$need" >/dev/null || { echo "ci: .ci/parts.ini has the unknown need '$need'" >&2 && return 1; } ;;
    esac
  done
  for tool in "${tools[@]}"; do
    command -v "${tool%:*}" >/dev/null || missing+=("${tool#*:}")
  done
  dpkg -s "${packages[@]}" >/dev/null 2>&1 || missing+=("${packages[@]}" libcurl3-gnutls)
  [ ${#missing[@]} -eq 0 ] || install "${missing[@]}" || return
  if [[ $all == *' browser '* ]] && ! command -v chromium-headless-shell >/dev/null; then
    install chromium-headless-shell || echo 'ci: no headless shell: the pages are tested in the whole Chromium, which is slower'
  fi
  for tool in "${required[@]}"; do
    command -v "$tool" >/dev/null || { echo "ci: needs $tool; without it, some checks would be skipped" >&2 && return 1; }
  done
  [[ $all != *' cluster '* ]] || { adapter=$(find_adapter) && "$adapter" check; }
}

# Calls prepare_NEED for each need that has such a function, once in a run.
prepare() { # PART...
  local name need
  for name; do
    for need in ${needs[$name]}; do
      declare -F "prepare_$need" >/dev/null || continue
      if [ -z "${prepared[$need]:-}" ]; then
        prepared[$need]=0
        step "prepare $need" "prepare_$need" || prepared[$need]=$?
      fi
      [ "${prepared[$need]}" = 0 ] || return 1
    done
  done
}

maven() { mvn -B -ntp "$@"; }

prepare_jar() { maven -DskipTests package; }

prepare_releases() { src/build/released-jars; }

# Some parts test the last commit, but their result is recorded for the files of the checkout.
prepare_commit() {
  local changes
  changes=$(git status --porcelain) || return
  [ -z "$changes" ] || { echo 'ci: this part tests the last commit, so commit your changes first' >&2 && return 1; }
}

prepare_clients() { src/build/outside-clients; }

prepare_grafana() { src/build/grafana-data; }

prepare_helm4() {
  export E2E_HELM4=$PWD/target/helm4/bin
  [ -x "$E2E_HELM4/helm" ] ||
    micromamba create --quiet --yes --prefix "${E2E_HELM4%/*}" --override-channels --channel conda-forge kubernetes-helm=4.2.0
}

prepare_cluster() {
  local variables
  step '  image' timeout 900 "$adapter" build . $image || return
  is_cluster_up=yes
  step '  cluster up' timeout 2400 "$adapter" up && variables=$("$adapter" env) && eval "$variables" || return
  timeout 600 "$adapter" load $image
}

stop_cluster() {
  [ -n "$is_cluster_up" ] || return 0
  is_cluster_up=''
  step 'cluster down' "$adapter" down
}

# Loads an image that has the jar of the last release.
prepare_released-image() {
  src/build/released-jars "$last_release" || return
  mkdir -p target/released-image && cp "target/released/$last_release.jar" target/released-image/previous.jar || return
  printf 'FROM %s\nCOPY previous.jar /opt/replog/replog.jar\n' $image >target/released-image/Dockerfile
  timeout 900 "$adapter" build target/released-image replog:released && timeout 600 "$adapter" load replog:released
}

prepare_metrics() { timeout 1200 "$adapter" metrics; }
