import { shellQuote } from '../../lib/text/shell-quote.ts';

/**
 * The script's exit code if the request's outcome is unknown. It cannot be confused with the errno values
 * that `pvesh` exits with, which are lower.
 */
export const UNKNOWN_EXIT_CODE = 200;

/**
 * Returns the script that systemd runs. Before running `pvesh`, the script claims the request by renaming the
 * marker file `go`. To cancel the request, `startScript` renames the same file. Only one rename can succeed,
 * so a cancelled request never runs. The temporary directory is kept for another minute, so that
 * `startScript` can finish polling it.
 */
function unitScript(create: string): string {
  return `dir=$1
mv "$dir/go" "$dir/taken" || exit
export LC_ALL=C.UTF-8
${create} >"$dir/out" 2>"$dir/err" </dev/null &
echo $! >"$dir/pid"
wait $!
echo $? >"$dir/exit"
sleep 60
rm -rf "$dir"
`;
}

const LIST_TASKS = 'pvesh get /nodes/localhost/tasks --source=active --output-format=json';

/**
 * Returns a script that starts a task with `pvesh create` on the task's node, and prints the UPID without
 * waiting for the task to end.
 *
 * A task dies with its `pvesh` process (docs/development/proxmox-api.md §13). So `pvesh` runs under systemd,
 * where it survives the loss of cslb, the SSH session or another node.
 *
 * The script polls for about 25 seconds. It finds the UPID in the title of a child process of `pvesh`, and
 * prints it once the task list shows it too. If `pvesh` fails without any task output, no task has started.
 */
export function startScript(create: string): string {
  return `dir=$(mktemp -dt cslb-XXXXXXXX) || exit
printf %s ${shellQuote(unitScript(create))} >"$dir/run"
: >"$dir/go"
revoke() {
  mv "$dir/go" "$dir/revoked" 2>/dev/null || return
  rm -rf "$dir"
  echo "systemd-run cannot start it: $1" >&2
  exit 1
}
trouble=$(systemd-run --quiet --collect --unit="\${dir##*/}" sh "$dir/run" "$dir" 2>&1) || revoke "$trouble"
tries=0
while [ $tries -lt 100 ]; do
  if [ -s "$dir/exit" ]; then
    code=$(cat "$dir/exit")
    [ "$code" -eq 0 ] && exec tail -n 1 "$dir/out"
    cat "$dir/err" >&2
    # The outcome is unknown if pvesh printed task output or was killed by a signal.
    [ -s "$dir/out" ] || [ $((code >> 6)) -eq 2 ] && exit ${UNKNOWN_EXIT_CODE}
    exit "$code"
  fi
  if [ -s "$dir/pid" ]; then
    upid=$(ps -o args= --ppid "$(cat "$dir/pid")" | sed -n 's/^task \\(UPID:[^ ]*\\).*/"\\1"/p')
    [ -n "$upid" ] && ${LIST_TASKS} 2>/dev/null </dev/null | grep -qF "$upid" && echo "$upid" && exit
  fi
  sleep 0.25
  tries=$((tries + 1))
done
revoke 'it did so too late'
exit ${UNKNOWN_EXIT_CODE}
`;
}
