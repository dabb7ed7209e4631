import { describe, expect, it } from 'vitest';
import { distanceKm, fibreMs, usualRoundTripMs, vacuumMs } from './index.ts';

describe('physics', () => {
  it('New York to London is 18.6 ms in vacuum, and 4,000 km are 13.3 ms', () => {
    expect(vacuumMs(5585)).toBeCloseTo(18.63, 2);
    expect(vacuumMs(4000)).toBeCloseTo(13.34, 2);
    expect(fibreMs(5585)).toBeCloseTo(27.35, 2);
    expect(usualRoundTripMs(5585)).toBeCloseTo(98.47, 1);
  });

  it.each([
    ['a quarter of a meridian', { latitude: 0, longitude: 0 }, { latitude: 90, longitude: 0 }, 10_007.6],
    ['the antipode', { latitude: 0, longitude: 0 }, { latitude: 0, longitude: 180 }, 20_015.1],
    ['across the date line', { latitude: 0, longitude: 179.5 }, { latitude: 0, longitude: -179.5 }, 111.2],
    ['New York to London', { latitude: 40.7128, longitude: -74.006 }, { latitude: 51.5074, longitude: -0.1278 }, 5570.2],
  ])('%s', (_, a, b, km) => expect(distanceKm(a, b)).toBeCloseTo(km, 0));
});
