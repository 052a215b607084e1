#!/usr/bin/env bash
# The clients of e2e/run. They run in a pod of the replog image, and need no JVM, whose start would count as a pause.
# With TOKEN in the environment they use TLS, and trust any certificate.
#
#   load.bash appends ADDRESS READ_ADDRESS   appends without end, over a kept connection and over a new one for each request
#   load.bash reads ADDRESS COUNT            reads each append at once, on new connections; prints what is missing
#   load.bash garbage ADDRESS                writes a stream of 5 MB, and deletes it
#   load.bash history ADDRESS COUNT          writes so many short streams, with 300 KB of live data after each
#   load.bash old ADDRESS COUNT              reads those streams and appends until /tmp/rolled exists; prints what fails
#   load.bash get ADDRESS PATH ACCEPT        prints a response
#   load.bash send ADDRESS METHOD PATH JSON  sends one request; prints the status and the body
#
# A line of "appends" has the time, the message, and its sequence or "failed". After a failure the client repeats the
# append with the same key. Once /tmp/streams exists, a producer also appends 0, 1, 2, ... to a stream, and a reader at each
# address follows it. Their lines begin with "stream".
readonly stream=/v1/stream/load
connect_seconds=1 answer_seconds=3 connect_tries=1
address=$2 process=''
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
  while read -r -t "$connect_seconds" -u 5 line; do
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

connect() { # CLIENT
  local try
  for ((try = 0; try < connect_tries; try++)); do
    open "$1" && return
    close
  done
  return 1
}

receive() { # ARGUMENTS OF READ
  # shellcheck disable=SC2229 # the last argument names the variable
  read -r -t "$answer_seconds" -u 5 "$@" || { answer="no answer (read: $?)" && return 1; }
}

# Sets status, offset and answer. A body ends with a newline.
request() { # METHOD PATH HEADERS BODY
  local text length=0 chunked='' part=''
  printf -v text '%s %s HTTP/1.1\r\n%s%bContent-Length: %d\r\n\r\n%s' "$1" "$2" "$headers" "$3" ${#4} "$4"
  cat >&4 2>/dev/null <<<"${text%$'\n'}" # printf would send each line alone
  while true; do
    receive line || return
    case ${line,,} in
      http/1.?\ *) status=${line:9:3} ;;
      content-length:*) length=${line//[!0-9]/} ;;
      'transfer-encoding: chunked'*) chunked=true ;;
      stream-next-offset:*) offset=${line#*: } offset=${offset%$'\r'} ;;
      'connection: close'*) keep=new ;;
      $'\r') break ;;
    esac
  done
  answer=''
  [ "$length" -eq 0 ] || receive -N "$length" answer || return
  while [ -n "$chunked" ]; do
    receive line || return
    [[ $line =~ ^[0-9a-fA-F]+$'\r'$ ]] || return
    length=$((16#${line%$'\r'}))
    receive -N $((length + 2)) part || return
    answer+=${part%$'\r\n'}
    [ $length -gt 0 ] || break
  done
}

call() { # CLIENT kept|new ARGUMENTS OF REQUEST
  local keep=$2 code=0
  if [ -n "$process" ] && read -r -t 0 -u 5; then close; fi # the server has closed the idle connection
  if ! { { [ -n "$process" ] || connect "$1"; } && request "${@:3}"; }; then code=1 keep=new; fi
  [ "$keep" = kept ] || close
  return $code
}

append() { # CLIENT kept|new MESSAGE
  call "$1" "$2" POST /messages "Idempotency-Key: $3\r\nContent-Type: application/json\r\n" \
    "{\"message\":\"$3\",\"w\":\"majority\"}"$'\n' && [[ $answer =~ \"sequence\":([0-9]+).*\"satisfied\":true ]]
}

client() { # kept|new PAUSE
  local n=1 begun=$EPOCHSECONDS
  while sleep "$2"; do
    if append "$1" "$1" "$1-$begun-$n"; then
      echo "$EPOCHREALTIME $1-$begun-$((n++)) ${BASH_REMATCH[1]}"
    else
      echo "$EPOCHREALTIME $1-$begun-$n failed ${answer//[$'\r\n']/ }"
      close
    fi
  done
}

producer() {
  local n=0 type='Content-Type: text/plain\r\n'
  until [ -e /tmp/streams ]; do sleep 0.5; done
  until call producer new PUT $stream "$type" '' && [[ $status == 20[01] ]]; do sleep 0.3; done
  reader replog "$address" &
  reader replog-read "$1" &
  while sleep 0.3; do
    if call producer kept POST $stream "${type}Producer-Id: load\r\nProducer-Epoch: 0\r\nProducer-Seq: $n\r\n" "$n"$'\n' &&
      [[ $status == 20[04] ]]; then
      echo "stream produced $((n++))"
    else
      echo "stream failed $n ${answer//[$'\r\n']/ }"
      close
    fi
  done
}

reader() { # NAME ADDRESS
  local address=$2 from=-1
  while sleep 0.5; do
    call "$1" kept GET "$stream?offset=$from&live=long-poll" '' '' || continue
    case $status in
      200)
        # short lines, because a pipe may split a long one around the line of another client
        for item in $answer; do echo "stream $1 $item"; done
        from=$offset
        ;;
      404 | 410) echo "stream $1 status-$status" ;;
      *) close ;;
    esac
  done
}

reads() { # COUNT
  local n message sequence query shown=0
  for ((n = 1; n <= $1; n++)); do
    message=read-$EPOCHSECONDS-$n
    append reads new "$message" || { echo "$message failed: $answer" && continue; }
    sequence=${BASH_REMATCH[1]}
    for query in '' '&concern=linearizable'; do
      if call reads new GET "/messages?from=$sequence&limit=1$query" '' '' && [[ $answer == *\""$message"\"* ]]; then
        shown=$((shown + 1))
      else
        echo "$message is missing$query: $answer"
      fi
    done
  done
  echo "$shown reads showed their message"
}

garbage() {
  local n body type='Content-Type: text/plain\r\n'
  printf -v body '%0100000d\n' 0
  call garbage kept PUT /v1/stream/garbage "$type" '' || return
  for ((n = 0; n < 50; n++)); do
    call garbage kept POST /v1/stream/garbage "$type" "$body" && [ "$status" = 204 ] || return
  done
  call garbage new DELETE /v1/stream/garbage '' '' && [ "$status" = 204 ]
}

write_history() { # COUNT
  local n body type='Content-Type: text/plain\r\n'
  printf -v body '%0100000d\n' 0
  call history kept PUT /v1/stream/filler "$type" '' || return
  for ((n = 0; n < $1; n++)); do
    call history kept PUT "/v1/stream/old/$n" "$type" "old-$n"$'\n' && [[ $status == 20[01] ]] || return
    for _ in 1 2 3; do
      call history kept POST /v1/stream/filler "$type" "$body" && [ "$status" = 204 ] || return
    done
  done
}

old_reader() { # COUNT
  local n=0 number
  until [ -e /tmp/rolled ]; do
    number=$((n++ * 37 % $1)) # neighbours share a kept file
    if call old-reader new GET "/v1/stream/old/$number?offset=-1" '' '' && [ "$status" = 200 ] && [ "$answer" = "old-$number"$'\n' ]; then
      echo read
    else
      echo "failed: the read of old/$number: ${answer//[$'\r\n']/ }"
    fi
    sleep 0.1
  done
}

old_writer() {
  local n=0 begun=$EPOCHSECONDS
  until [ -e /tmp/rolled ]; do
    if append old-writer new "rollout-$begun-$((n++))"; then
      echo appended
    else
      echo "failed: append $n: ${answer//[$'\r\n']/ }"
    fi
    sleep 0.2
  done
}

send() { # METHOD PATH JSON
  call "send-$$" new "$1" "$2" 'Content-Type: application/json\r\n' "$3"$'\n' && echo "$status $answer"
}

case $1 in
  send) connect_seconds=10 answer_seconds=15 connect_tries=3 send "${@:3}" || { echo "$answer" >&2 && exit 1; } ;;
  garbage) connect_seconds=10 answer_seconds=15 connect_tries=3 garbage || { echo "$answer" >&2 && exit 1; } ;;
  get) printf 'GET %s HTTP/1.0\r\n%sAccept: %s\r\n\r\n' "$3" "$headers" "$4" | connection ;;
  # It repeats no request, only a connection that did not open: after a machine's death, one may still go to a dead pod.
  reads) connect_seconds=10 answer_seconds=15 connect_tries=3 reads "$3" ;;
  history) connect_seconds=10 answer_seconds=15 connect_tries=3 write_history "$3" || { echo "$answer" >&2 && exit 1; } ;;
  old) # like reads, it repeats no request
    connect_seconds=10 answer_seconds=15 connect_tries=3
    old_writer &
    writer=$!
    old_reader "$3"
    wait "$writer"
    ;;
  appends)
    producer "$3" &
    client kept 0.1 &
    client new 0.2
    ;;
esac
