# browser.bash - drive Chromium by the DevTools protocol, through a pipe
#
# Its messages are JSON, each ended by a NUL. Those that answer nothing, such as
# errors in the console, are gathered in $BROWSER/events.

BROWSER=$BATS_TEST_TMPDIR/browser

# Start it, with an empty page.
browser_start() {
	local as_root=()
	[ "$EUID" -ne 0 ] || as_root=(--no-sandbox) # Its sandbox refuses root.
	mkdir -p "$BROWSER"
	mkfifo "$BROWSER/in" "$BROWSER/out"
	: >"$BROWSER/events"
	HOME=$BROWSER chromium --headless "${as_root[@]}" --disable-gpu \
		--disable-dev-shm-usage --disable-background-networking \
		--no-first-run --user-data-dir="$BROWSER/profile" \
		--window-size="${1:-1280,900}" --remote-debugging-pipe about:blank \
		3<"$BROWSER/in" 4>"$BROWSER/out" >"$BROWSER/trace" 2>&1 5>&- &
	browser_pid=$!
	exec 7>"$BROWSER/in" 8<"$BROWSER/out"
	browser_session=
	local target
	target=$(browser Target.getTargets |
		jq -r '.targetInfos[] | select(.type == "page").targetId')
	browser_session=$(browser Target.attachToTarget \
		"{\"targetId\":\"$target\",\"flatten\":true}" | jq -r .sessionId)
	local domain
	for domain in Page Runtime Log; do
		browser "$domain.enable" >/dev/null
	done
}

browser_stop() {
	[ -n "${browser_pid:-}" ] || return 0
	exec 7>&- 8<&-
	kill "$browser_pid" 2>/dev/null || true
	wait "$browser_pid" 2>/dev/null || true
}

# Send a command, and print its result.
browser() { # METHOD [PARAMS]
	# Most calls are in a subshell, which could not count on.
	local message id=$((RANDOM << 15 | RANDOM)) none='{}'
	jq -nc --argjson id "$id" --arg method "$1" \
		--argjson params "${2:-$none}" --arg session "$browser_session" \
		'{$id, $method, $params} +
			if $session == "" then {} else {sessionId: $session} end' |
		tr '\n' '\0' >&7
	while IFS= read -r -t 60 -d '' -u 8 message; do
		if [[ $message == "{\"id\":$id,"* ]]; then
			jq -c '.result // error(tojson)' <<<"$message"
			return
		fi
		printf '%s\n' "$message" >>"$BROWSER/events"
	done
	printf 'the browser does not answer %s\n' "$1"
	return 1
}

# The value of an expression of JavaScript.
in_page() { # EXPRESSION
	browser Runtime.evaluate "$(jq -nc --arg expression "$1" \
		'{$expression, returnByValue: true, awaitPromise: true}')" |
		jq -r .result.value
}

# Whether the expression is true.
is_true() { # EXPRESSION
	[ "$(in_page "$1")" = true ]
}

# The text that is seen in an element, with one blank between cells.
text_of() { # SELECTOR
	in_page "document.querySelector('$1').innerText.replaceAll('\t', ' ')"
}

shows() { # SELECTOR TEXT
	[[ $(text_of "$1") == *"$2"* ]]
}

matches() { # SELECTOR REGEX
	[[ $(text_of "$1") =~ $2 ]]
}

# Write a record as one of the programs would; raft-append refuses their keys.
put() { # KEY DATA [TTL]
	curl -sSf -X PUT --data-raw "$2" \
		"$(url_of 1)/v1/keys/$(jq -rn --arg key "$1" '$key | @uri')?reserved=1${3:+&ttl=$3}"
}

screen() { # WIDTH light|dark
	browser Emulation.setDeviceMetricsOverride \
		"{\"width\":$1,\"height\":800,\"deviceScaleFactor\":1,\"mobile\":false}"
	browser Emulation.setEmulatedMedia \
		"{\"features\":[{\"name\":\"prefers-color-scheme\",\"value\":\"$2\"}]}"
}

fits() {
	is_true 'document.documentElement.scrollWidth <= innerWidth'
}

# Open a URL, and wait until it is there.
browse() { # URL
	browser Page.navigate "{\"url\":\"$1\"}" >/dev/null
	wait_for is_true "document.readyState === 'complete' && location.href === '$1'"
}

# Save all that it shows in $PICTURES, if that is set.
picture() { # NAME
	[ -n "${PICTURES:-}" ] || return 0
	browser Page.captureScreenshot '{"captureBeyondViewport":true}' |
		jq -r .data | base64 -d >"$PICTURES/$1.png"
}

# What the browser complains of. A request that the member refuses is no fault of
# the page.
complaints() {
	in_page 1 >/dev/null # All that came before this answer is there.
	jq -c 'select(.method == "Log.entryAdded" and .params.entry.source != "network" or
		.method == "Runtime.exceptionThrown" or
		.method == "Runtime.consoleAPICalled")' "$BROWSER/events"
}

# Click the middle of an element with the mouse, so it must be visible.
click() { # SELECTOR
	local at type
	at=$(in_page "(element => {
		element.scrollIntoView({block: 'nearest'});
		const {x, y, width, height} = element.getClientRects()[0];
		return JSON.stringify({x: x + width / 2, y: y + height / 2}).slice(1, -1);
	})(document.querySelector('$1'))")
	for type in mousePressed mouseReleased; do
		browser Input.dispatchMouseEvent "{\"type\":\"$type\",$at,\"button\":\"left\",\"clickCount\":1}"
	done
}

close_dialog() {
	click 'dialog button'
	wait_for is_true '!document.querySelector("dialog").open'
}

# Run a check at the widths of a desktop and of a phone. It can read `width'.
at_both_widths() { # COMMAND [ARG...]
	local width
	for width in 1280 390; do
		screen "$width" light
		"$@"
		fits
	done
	prints_nothing complaints
}
