/** The rules for a resynced server's settings: the few that must change, and the ones with which its start is in doubt. */
import type { Values } from '../settings.ts';
import { type Profile, type Setting, settingOf } from './profile.ts';

/** A standby does not start with a lower value than its primary has (CheckRequiredParameterValues in xlog.c). */
const LIMITS = ['max_connections', 'max_worker_processes', 'max_wal_senders', 'max_prepared_transactions', 'max_locks_per_transaction'];

/** A primary ignores these settings. With any other value, a standby stops following. */
export const NO_TARGET: Values = {
  recovery_target: '',
  recovery_target_lsn: '',
  recovery_target_name: '',
  recovery_target_time: '',
  recovery_target_xid: '',
  recovery_target_timeline: 'latest',
};

/** The value in force, and the value after a restart. */
function valuesOf({ settings }: Profile, name: string): readonly string[] {
  const setting = settings.get(name);
  if (setting === undefined) return [];
  return setting.fileValue === null || setting.origin === 'command line' ? [setting.value] : [setting.value, setting.fileValue];
}

/** The values that clear a server's recovery target. */
export const targetOverrides = (profile: Profile): Values =>
  Object.fromEntries(Object.entries(NO_TARGET).filter(([name, neutral]) => valuesOf(profile, name).some((value) => value !== neutral)));

/** All that a server must change to be a standby of `winner`, besides the address in `primary_conninfo`. */
export function standbyOverrides(own: Profile, winner: Profile): Values {
  const overrides = { ...targetOverrides(own) };
  for (const name of LIMITS)
    if (valuesOf(own, name).some((value) => Number(value) < Number(settingOf(winner, name)))) overrides[name] = settingOf(winner, name);
  if (valuesOf(own, 'hot_standby').some((value) => /^(of|f|n|0)/i.test(value))) overrides.hot_standby = 'on';
  if (valuesOf(own, 'wal_level').includes('minimal')) overrides.wal_level = 'replica';
  return overrides;
}

/** Nothing overrides the command line. A limit in a file outside the data folder is left to whoever manages that file. */
export function overrideObstacles(own: Profile, winner: Profile): readonly string[] {
  return Object.entries(standbyOverrides(own, winner)).flatMap(([name, needed]) => {
    const { origin, value } = own.settings.get(name) as Setting;
    if (LIMITS.includes(name) && (origin === 'command line' || origin === 'outside'))
      return [`${own.node} does not start as a standby of ${winner.node} with ${name} = ${value}: raise that to ${needed}, and restart it`];
    return origin === 'command line'
      ? [`${own.node} has ${name} on its command line, so it would not follow: remove that, and restart it`]
      : [];
  });
}

/** The resync sets these anew, or a standby starts and follows with any value of theirs. */
const HARMLESS =
  /^(primary_|recovery_target|synchronous_standby_names$|cluster_name$|log_(line_prefix|timezone)$|wal_log_hints$|wal_level$)/;

/**
 * The settings that put a start with the winner's files in doubt: all that differ and are read at the start, or that may name a path, an
 * address or a command.
 */
export function unsafeToInherit(own: Profile, winner: Profile): readonly string[] {
  const hasMainFileInData = (profile: Profile): boolean =>
    settingOf(profile, 'config_file').startsWith(`${settingOf(profile, 'data_directory')}/`);
  const losesMainFile = hasMainFileInData(own);
  if (losesMainFile && !hasMainFileInData(winner)) return ['config_file'];
  const ownTargets = targetOverrides(own);
  const isUnsafe = (mine: Setting): boolean => {
    const { name, origin, context, isText } = mine;
    const theirs = winner.settings.get(name);
    if (origin === 'outside' && name in ownTargets) return true;
    if (theirs === undefined || origin === 'command line' || HARMLESS.test(name)) return false;
    const isReplaced = losesMainFile || origin === 'altered' || theirs.origin === 'altered';
    const isInherited = theirs.origin === 'altered' || (losesMainFile && theirs.origin !== 'command line');
    if (name === 'hot_standby') return (isInherited ? theirs : mine).value === 'off';
    if (LIMITS.includes(name)) return !isInherited && (Number(mine.value) < Number(theirs.value) || origin === 'altered');
    if (!isReplaced || (origin === 'default' && theirs.origin === 'default')) return false;
    if (name === 'archive_command' && settingOf(winner, 'archive_mode') !== 'always') return false;
    const matters = context === 'postmaster' || name === 'ssl' || (context === 'sighup' && isText);
    const differs = (mine.fileValue ?? mine.value) !== (theirs.fileValue ?? theirs.value);
    return matters && (differs || (!isInherited && origin !== 'default'));
  };
  return [...own.settings.values()].filter(isUnsafe).map(({ name }) => name);
}
