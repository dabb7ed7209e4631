/**
 * The shell scripts that keep a server's configuration on its host during a resync, and put it back. The server fills in their variables
 * and runs the first script itself, so its passwords and keys appear in no statement, journal or printed command.
 */
import { shellWord } from '../../../../verdicts/report/index.ts';
import { literal } from '../sql-text.ts';

/** A custom setting that tells any user how far the scripts are: `kept:FOLDER`, then `restored:NAME`. */
export const STATE = 'lightcone.configuration';
export const RESTORE_SCRIPT = 'restore.sh';
/** A link to the data folder, which the restore script makes in the kept folder when it has succeeded. */
export const RESTORED_LINK = 'after-restore';

/** Sets `place` to a folder that the server may write, and that outlives its data folder. */
export const FIND_PLACE = 'for place in "$(dirname "$(pwd -P)")" /var/tmp ""; do [ -w "$place" ] && break; done; [ -n "$place" ]';

/**
 * Lists the files at the top of the data folder, and in the folders that the configuration mentions. Any other folder may hold the data
 * of an extension. Logs, archived WAL and other large files are left out.
 */
const LIST_FILES = String.raw`list_files() {
  for entry in * .[!.]*; do
    case $entry in
      base|global|pg_wal|pg_xact|pg_tblspc|PG_VERSION|postmaster.*|*.signal|backup_label*|backup_manifest|tablespace_map*) continue;;
      current_logfiles|postgresql.auto.conf*|recovery.conf) continue;;
    esac
    if [ -d "$entry" ] && [ ! -L "$entry" ]; then
      grep -qF -e "$entry/" "$kept/mentioned" || grep -i -e include_dir -e crl_dir "$kept/mentioned" | grep -qwF -e "$entry" || continue
    elif [ ! -f "$entry" ] && [ ! -L "$entry" ]; then continue
    fi
    find "./$entry" \( -name 'PG_[0-9]*' -o -type d -path "./$logs" \) -prune -o \
      \( -type d -o -type l -o -type f -size -16384 ! -name '*.log' ! -name '0000[0-9A-F][0-9A-F][0-9A-F][0-9A-F]*' \) -print
  done
}`;

/**
 * It can be repeated after a failure, because postgresql.auto.conf is replaced last. The winner's address is taken from what the resync
 * has written, since the server may know the winner by another address than `recover` does.
 */
const RESTORE = String.raw`set -e; umask 077
kept=$(cd "$(dirname "$0")" && pwd); . "$kept/variables"; cd "$data"
if grep -qsF "${STATE} = 'restored:$name'" postgresql.auto.conf; then exec ln -sfn "$data" "$kept/${RESTORED_LINK}"; fi
rm -f "$kept/${RESTORED_LINK}"
[ -f backup_label ] || [ -f standby.signal ] || { echo "$data has not been rewound or copied: do that first" >&2; exit 1; }
${LIST_FILES}
written= written_slot=
if [ -f standby.signal ]; then
  written=$(cat postgresql.conf postgresql.auto.conf 2>/dev/null | sed -n "s/^ *primary_conninfo *= *'\(.*\)' *$/\1/p" | tail -n 1)
  written_slot=$(tail -n 1 postgresql.auto.conf | grep '^primary_slot_name' || true)
fi
case $written in ''|postgres://*|postgresql://*) written=$default_conninfo;; esac
case $login in
  unchanged) conninfo=$own_conninfo;;
  own) conninfo=$own_conninfo
    for key in host hostaddr port; do conninfo=$conninfo$(printf ' %s\n' "$written" | sed -n "s/.*\( $key=[^ ]*\).*/\1/p"); done;;
  *) conninfo=$written;;
esac
list_files > "$kept/inherited"
while IFS= read -r file; do
  if [ -L "$kept/files/$file" ]; then rm -rf "$file"; fi
  if [ -d "$file" ] || [ -e "$kept/files/$file" ]; then continue; fi
  case $file in *.conf) ;; *) grep -qwF -e "$(basename "$file")" "$kept/mentioned" || continue;; esac
  rm -f "$file"
done < "$kept/inherited"
while IFS= read -r file; do
  if [ -d "$kept/files/$file" ] && [ ! -L "$kept/files/$file" ]; then mkdir -p "$file"
  elif [ -L "$kept/files/$file" ] || ! cmp -s "$kept/files/$file" "$file"; then rm -f "$file"; cp -pP "$kept/files/$file" "$file"
  fi
done < "$kept/own"
wal=$(cat "$kept/wal")
if [ -n "$wal" ] && [ ! -L pg_wal ] && [ ! -f postmaster.pid ]; then
  if [ -d pg_wal ]; then
    mkdir -p "$wal"
    lost=$wal.lost-$$; mkdir "$lost" 2>/dev/null || { lost=$wal/lost-$$; mkdir "$lost"; }
    for old in "$wal"/0000* "$wal/archive_status" "$wal/summaries"; do [ ! -e "$old" ] || mv "$old" "$lost"; done
    cp -pR pg_wal/* "$wal"; find "$wal" -maxdepth 1 ! -name 'lost*' -exec sync {} +; mv pg_wal pg_wal.moved
  fi
  ln -s "$wal" pg_wal; rm -rf pg_wal.moved
fi
{
  grep -viE "^[[:space:]]*($replaced)[[:space:]=]" "$kept/auto.conf" || [ $? = 1 ]
  [ -n "$slot" ] || printf '%s\n' "$written_slot"
  printf '%s\n' "$overrides" "primary_conninfo = '$conninfo$name_option'"
  printf "${STATE} = 'restored:%s'\n" "$name"
} > postgresql.auto.conf.new
rm -f recovery.signal; touch standby.signal
sync postgresql.auto.conf.new; mv postgresql.auto.conf.new postgresql.auto.conf
ln -s "$data" "$kept/${RESTORED_LINK}"`;

/** A repeated run builds its folder beside the earlier folder, which so stays whole if the server stops meanwhile. */
export const KEEP = String.raw`${FIND_PLACE}
kept=$place/$name.new
rm -rf "$kept"; mkdir "$kept" "$kept/files"
printf '%s\n' "$variables" > "$kept/variables"
printf '%s\n' ${shellWord(RESTORE)} > "$kept/${RESTORE_SCRIPT}"
printf '%s\n' "$sources" | while IFS= read -r file; do [ ! -f "$file" ] || sed '/^[[:space:]]*#/d; s/[[:space:]]#[^"]*$//' "$file"; done > "$kept/mentioned"
printf '%s\n' "$in_force" >> "$kept/mentioned"
${LIST_FILES}
list_files > "$kept/listed"
while IFS= read -r file; do
  if [ -d "$file" ] && [ ! -L "$file" ]; then mkdir "$kept/files/$file"
  elif [ -L "$file" ]; then cp -P "$file" "$kept/files/$file"
  elif [ -r "$file" ]; then
    # PostgreSQL accepts a key that its group can read only if root owns the key.
    cp -p "$file" "$kept/files/$file"; [ -O "$file" ] || chmod go= "$kept/files/$file"
    sync "$kept/files/$file"
  else continue
  fi
  printf '%s\n' "$file"
done < "$kept/listed" > "$kept/own"
touch postgresql.auto.conf; cp postgresql.auto.conf "$kept/auto.conf"
if [ -L pg_wal ]; then (cd pg_wal && pwd -P); fi > "$kept/wal"
sync "$kept"/* "$kept"
rm -rf "$place/$name"; mv "$kept" "$place/$name"; kept=$place/$name
escape() { printf '%s' "$1" | sed "s/['\\\\]/&&/g"; }
printf "\n${STATE} = 'kept:%s'\n" "$(escape "$kept")" >> postgresql.auto.conf`;

export const DROP = `${FIND_PLACE}; rm -rf "$place/$name" "$place/$name.new"`;

const shellQuotedSql = (expression: string): string => `concat('''', replace(${expression}, '''', ${literal("'\\''")}), '''')`;

/** The statement that runs a script in the data folder. `variables` are expressions of SQL. */
export function scriptStatement(script: string, variables: { readonly [name: string]: string }): string {
  const assignments = Object.entries(variables).map(([name, expression]) => `'${name}=' || ${shellQuotedSql(expression)}`);
  const all = shellQuotedSql(`concat_ws(chr(10), ${assignments.join(', ')})`);
  // The braces make the shell read the whole script before it runs any of it.
  const text = `concat('{ set -e; umask 077; variables=', ${all}, '; eval "$variables"; ', ${literal(`${script}\n}`)})`;
  return `COPY (SELECT nullif(line, '') FROM unnest(string_to_array(${text}, chr(10))) line) TO PROGRAM 'sh' (FORMAT csv, DELIMITER E'\\x01', QUOTE E'\\x02')`;
}
