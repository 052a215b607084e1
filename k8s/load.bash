#!/usr/bin/env bash
# The clients of k8s/e2e. They run in a pod of the replog image, and need no JVM, whose start would count as a pause.
# With TOKEN in the environment they use TLS, and trust any certificate.
#
#   load.bash appends ADDRESS           appends without end, over a kept connection and over a new one for each request
#   load.bash get ADDRESS PATH ACCEPT   prints a response
#
# A line of "appends" has the time, the message, and its sequence or "failed". After a failure the client repeats the
# append with the same key.
readonly address=$2 connect_seconds=1 answer_seconds=3
headers=$'Host: replog\r\n'
[ -z "${TOKEN:-}" ] || headers+="Authorization: Bearer $TOKEN"$'\r\n'
export LC_ALL=C
trap '' PIPE

# Joins standard input and output to a connection. A line with SSL_connect on standard error tells that TCP is up.
connection() {
  [ -z "${TOKEN:-}" ] || exec openssl s_client -quiet -state -no-CAfile -no-CApath -no-CAstore -connect "$address"
  exec 3<>"/dev/tcp/${address%:*}/${address##*:}" || exit
  echo SSL_connect >&2
  cat <&0 >&3 2>/dev/null &
  exec cat <&3
}

open() { # CLIENT
  mkfifo "/tmp/$1"
  exec 5< <(connection <"/tmp/$1" 2>&1)
  process=$!
  exec 4>"/tmp/$1"
  rm "/tmp/$1"
  answer='no connection'
  while read -r -t $connect_seconds -u 5 line; do
    [[ $line != SSL_connect* ]] || return 0
    answer=$line
  done
  return 1
}

close() {
  kill "$process" 2>/dev/null
  exec 4>&- 5<&-
  process=''
}

append() { # MESSAGE
  local body="{\"message\":\"$1\",\"w\":\"majority\"}" length=0 request
  printf -v request 'POST /messages HTTP/1.1\r\n%sIdempotency-Key: %s\r\nContent-Type: application/json\r\n' "$headers" "$1"
  cat >&4 2>/dev/null <<<"${request}Content-Length: $((${#body} + 1))"$'\r\n\r\n'"$body" # printf would send each line alone
  while true; do
    read -r -t $answer_seconds -u 5 line || { answer="no answer (read: $?)" && return 1; }
    case ${line,,} in
      content-length:*) length=${line//[!0-9]/} ;;
      'connection: close'*) keep=new ;;
      $'\r') break ;;
    esac
  done
  read -r -t $answer_seconds -u 5 -N "$length" answer && [[ $answer =~ \"sequence\":([0-9]+).*\"satisfied\":true ]]
}

client() { # kept|new PAUSE
  local n=1 begun=$EPOCHSECONDS process='' keep
  while sleep "$2"; do
    keep=$1
    if [ -n "$process" ] && read -r -t 0 -u 5; then close; fi # the server has closed the idle connection
    if { [ -n "$process" ] || open "$1"; } && append "$1-$begun-$n"; then
      echo "$EPOCHREALTIME $1-$begun-$((n++)) ${BASH_REMATCH[1]}"
    else
      echo "$EPOCHREALTIME $1-$begun-$n failed ${answer//[$'\r\n']/ }"
      keep=new
    fi
    [ "$keep" = kept ] || close
  done
}

if [ "$1" = get ]; then
  printf 'GET %s HTTP/1.0\r\n%sAccept: %s\r\n\r\n' "$3" "$headers" "$4" | connection
else
  client kept 0.1 &
  client new 0.2
fi
