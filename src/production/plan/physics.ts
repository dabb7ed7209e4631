/** How long a message takes over a distance: in vacuum, in a fibre, and as packets go. */

/** A point on the Earth, in degrees; south and west are negative. */
export interface Position {
  readonly latitude: number;
  readonly longitude: number;
}

/** By definition of the metre. */
const VACUUM_KM_PER_MS = 299.792458;
/** Group index of single-mode fibre at 1550 nm (Corning SMF-28 data sheet: 1.4682). */
const FIBRE_INDEX = 1.4682;
/** Mean radius of the Earth (IUGG). A sphere is within 0.55 % of the ellipsoid. */
const EARTH_KM = 6371.0088;
/** The ratio of a real round trip to one along the shortest fibre. It is the median of two public tables of cloud regions. */
export const USUAL_DETOUR = 1.8;

const radians = (degrees: number): number => (degrees * Math.PI) / 180;

/** Great-circle distance by the haversine formula, hav d/r = hav Δφ + cos φ₁ cos φ₂ hav Δλ. */
export function distanceKm(a: Position, b: Position): number {
  const half = (from: number, to: number): number => Math.sin(radians(to - from) / 2) ** 2;
  const haversine =
    half(a.latitude, b.latitude) + Math.cos(radians(a.latitude)) * Math.cos(radians(b.latitude)) * half(a.longitude, b.longitude);
  return 2 * EARTH_KM * Math.asin(Math.sqrt(Math.min(1, haversine)));
}

/** One way, t = d / c: no message is faster. */
export const vacuumMs = (km: number): number => km / VACUUM_KM_PER_MS;

/** One way along a straight fibre, t = n d / c. */
export const fibreMs = (km: number): number => km * (FIBRE_INDEX / VACUUM_KM_PER_MS);

/** A realistic round trip: 2 n d / c, times the detour of cables and routers. */
export const usualRoundTripMs = (km: number, detour = USUAL_DETOUR): number => 2 * fibreMs(km) * detour;
