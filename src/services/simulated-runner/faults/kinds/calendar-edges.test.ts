import { expect, it } from 'vitest';
import { EPOCH_MS } from '../../runtime/time/wall-clock.ts';
import { edgesOf, formatDate, ordinaryDayAfter, zoneOf } from './calendar-edges.ts';

const ZONES = ['UTC', 'Europe/Berlin', 'America/Santiago', 'Australia/Lord_Howe', 'Pacific/Kiritimati', 'Pacific/Pago_Pago'];
const datesOf = (zone: string) => Object.fromEntries(edgesOf(zone).map(({ name, dateMs }) => [name, formatDate(zone, dateMs)]));

it('a zone has its own midnights, and both changes of daylight saving time', () => {
  expect(datesOf('America/New_York')).toMatchObject({
    'the end of a month': '2030-06-01T00:00:00-04:00',
    'the end of 29 February': '2032-03-01T00:00:00-05:00',
    'midnight in UTC': '2030-01-04T19:00:00-05:00',
    'the start of daylight saving time': '2030-03-10T03:00:00-04:00',
    'the end of daylight saving time': '2030-11-03T01:00:00-05:00',
    'the start of a long day': '2030-11-03T00:00:00-04:00',
  });
});

it('a change may be half an hour, or skip midnight', () => {
  expect(datesOf('Australia/Lord_Howe')['the end of daylight saving time']).toBe('2030-04-07T01:30:00+10:30');
  expect(datesOf('America/Havana')['the start of a short day']).toBe('2030-03-10T01:00:00-04:00');
});

it('a zone without daylight saving time has no such edge', () => {
  expect(Object.keys(datesOf('Asia/Kolkata')).filter((name) => /saving|short|long/.test(name))).toEqual([]);
  expect(datesOf('Asia/Kolkata').midnight).toBe('2030-01-05T00:00:00+05:30');
});

it('an unknown zone is UTC, and one that is at UTC only in winter is not', () => {
  expect([undefined, '', 'Mars/Olympus', 'Etc/UTC', 'Europe/London', ':Europe/Paris'].map(zoneOf)).toEqual([
    ...['UTC', 'UTC', 'UTC', 'UTC'],
    ...['Europe/London', 'Europe/Paris'],
  ]);
});

it.each(ZONES)('in %s each edge lies days after the setup, and its ordinary day later at the same minute', (zone) => {
  for (const { dateMs } of edgesOf(zone).slice(0, 6)) {
    const ordinaryMs = ordinaryDayAfter(zone, dateMs);
    expect([dateMs > EPOCH_MS + 2 * 86_400_000, ordinaryMs > dateMs, (ordinaryMs - dateMs) % 3_600_000]).toEqual([true, true, 0]);
    expect(formatDate(zone, ordinaryMs)).toMatch(/-(0[89]|1\d|2[012])T(0[89]|1[0-6])/);
  }
});
