/** Where cities and cloud regions are. The providers name the city, or the part of the country. */
import { distanceKm, type Position } from './physics.ts';

/** Latitude, longitude, and names: the city, and the regions of AWS, Google Cloud and Azure. */
const table = `
39.04 -77.49 ashburn,virginia us-east-1 us-east4 eastus
36.67 -78.39 boydton - - eastus2
39.96 -83.00 columbus,ohio us-east-2 us-east5 -
33.20 -80.01 charleston - us-east1 -
41.26 -95.86 council-bluffs,iowa - us-central1 centralus
41.88 -87.63 chicago - - northcentralus
32.78 -96.80 dallas,texas - us-south1 -
29.42 -98.49 san-antonio - - southcentralus
33.45 -112.07 phoenix - - westus3
36.17 -115.14 las-vegas - us-west4 -
40.76 -111.89 salt-lake-city - us-west3 -
34.05 -118.24 los-angeles - us-west2 -
37.34 -121.89 san-jose,california us-west-1 - westus
37.77 -122.42 san-francisco - - -
45.84 -119.70 boardman,oregon us-west-2 - -
45.59 -121.18 the-dalles - us-west1 -
47.23 -119.85 quincy - - westus2
47.61 -122.33 seattle - - -
40.71 -74.01 new-york - - -
42.36 -71.06 boston - - -
38.91 -77.04 washington - - -
33.75 -84.39 atlanta - - -
25.76 -80.19 miami - - -
45.50 -73.57 montreal ca-central-1 northamerica-northeast1 -
43.65 -79.38 toronto - northamerica-northeast2 canadacentral
46.81 -71.21 quebec - - canadaeast
51.05 -114.07 calgary ca-west-1 - -
20.59 -100.39 queretaro mx-central-1 northamerica-south1 mexicocentral
-23.55 -46.63 sao-paulo sa-east-1 southamerica-east1 brazilsouth
-33.45 -70.67 santiago - southamerica-west1 chilecentral
53.35 -6.26 dublin,ireland eu-west-1 - northeurope
51.51 -0.13 london eu-west-2 europe-west2 uksouth
51.48 -3.18 cardiff - - ukwest
48.86 2.35 paris eu-west-3 europe-west9 francecentral
50.45 3.82 saint-ghislain,belgium - europe-west1 -
52.37 4.90 amsterdam - - westeurope
53.44 6.83 eemshaven - europe-west4 -
50.11 8.68 frankfurt eu-central-1 europe-west3 germanywestcentral
52.52 13.40 berlin - europe-west10 -
48.14 11.58 munich - - -
47.38 8.54 zurich eu-central-2 europe-west6 switzerlandnorth
46.20 6.14 geneva - - switzerlandwest
48.21 16.37 vienna - - austriaeast
45.46 9.19 milan eu-south-1 europe-west8 italynorth
45.07 7.69 turin - europe-west12 -
41.65 -0.88 zaragoza,spain eu-south-2 - -
40.42 -3.70 madrid - europe-southwest1 spaincentral
38.72 -9.14 lisbon - - -
52.23 21.01 warsaw - europe-central2 polandcentral
59.33 18.07 stockholm eu-north-1 europe-north2 -
60.67 17.14 gavle - - swedencentral
59.91 10.75 oslo - - norwayeast
55.68 12.57 copenhagen - - denmarkeast
60.57 27.20 hamina,finland - europe-north1 -
60.17 24.94 helsinki - - -
41.01 28.98 istanbul - - -
32.09 34.78 tel-aviv il-central-1 me-west1 israelcentral
26.07 50.56 manama,bahrain me-south-1 - -
25.20 55.27 dubai me-central-1 - uaenorth
25.29 51.53 doha - me-central1 qatarcentral
26.43 50.10 dammam - me-central2 -
-33.92 18.42 cape-town af-south-1 - southafricawest
-26.20 28.05 johannesburg - africa-south1 southafricanorth
-1.29 36.82 nairobi - - -
6.52 3.38 lagos - - -
19.08 72.88 mumbai ap-south-1 asia-south1 westindia
18.52 73.86 pune - - centralindia
28.61 77.21 delhi - asia-south2 -
17.39 78.49 hyderabad ap-south-2 - -
13.08 80.27 chennai - - southindia
1.35 103.82 singapore ap-southeast-1 asia-southeast1 southeastasia
-6.21 106.85 jakarta ap-southeast-3 asia-southeast2 indonesiacentral
3.14 101.69 kuala-lumpur,malaysia ap-southeast-5 - malaysiawest
13.76 100.50 bangkok,thailand ap-southeast-7 - -
22.32 114.17 hong-kong ap-east-1 asia-east2 eastasia
25.03 121.57 taipei,taiwan ap-east-2 - -
24.05 120.52 changhua - asia-east1 -
37.57 126.98 seoul ap-northeast-2 asia-northeast3 koreacentral
35.68 139.69 tokyo ap-northeast-1 asia-northeast1 japaneast
34.69 135.50 osaka ap-northeast-3 asia-northeast2 japanwest
31.23 121.47 shanghai - - -
39.90 116.41 beijing - - -
-33.87 151.21 sydney ap-southeast-2 australia-southeast1 australiaeast
-37.81 144.96 melbourne ap-southeast-4 australia-southeast2 australiasoutheast
-36.85 174.76 auckland ap-southeast-6 - newzealandnorth
`;

/** `São Paulo`, `sao-paulo` and `Sao Paulo` are the same place. */
export const keyOf = (name: string): string =>
  name
    .normalize('NFD')
    .replace(/\p{M}/gu, '')
    .toLowerCase()
    .trim()
    .replace(/[\s_]+/g, '-');

interface Place {
  readonly position: Position;
  /** The first name of each column, or none. */
  readonly names: readonly (readonly string[])[];
}

const places: readonly Place[] = table
  .trim()
  .split('\n')
  .map((line) => {
    const [latitude, longitude, ...columns] = line.split(' ');
    return {
      position: { latitude: Number(latitude), longitude: Number(longitude) },
      names: columns.map((names) => (names === '-' ? [] : names.split(','))),
    };
  });

const byName = new Map(places.flatMap((place) => place.names.flat().map((name): [string, Place] => [name, place])));

/** The position of a city or a cloud region, or null if it is not known here. */
export const placeOf = (name: string): Position | null => byName.get(keyOf(name))?.position ?? null;

export const isCity = (name: string): boolean => byName.get(keyOf(name))?.names[0]?.includes(keyOf(name)) === true;

/** Whether two names are spellings of one region. The names of a city are (`ashburn`, `Virginia`), two cloud regions never. */
export const isSameRegion = (a: string, b: string): boolean =>
  keyOf(a) === keyOf(b) || (isCity(a) && isCity(b) && placeOf(a) === placeOf(b));

/** Whether nodes in two regions must be assumed to fail together. A city includes the cloud regions in it. */
export const isSameDomain = (a: string, b: string): boolean =>
  isSameRegion(a, b) || ((isCity(a) || isCity(b)) && placeOf(a) === placeOf(b));

/** The names that are known. */
export const placeNames = (): string[] => [...byName.keys()];

/** Far enough that one storm, flood or power cut does not meet both. */
const APART_KM = 300;

/** The nearest other places of the same kind: cities for a city, regions of the same cloud for a cloud region. */
export function neighboursOf(name: string, count: number): string[] {
  const place = byName.get(keyOf(name));
  if (place === undefined) return [];
  const column = place.names.findIndex((names) => names.includes(keyOf(name)));
  return places
    .flatMap((other) => {
      const [first] = other.names[column] ?? [];
      const km = distanceKm(place.position, other.position);
      return first === undefined || km < APART_KM ? [] : [{ first, km }];
    })
    .sort((a, b) => a.km - b.km)
    .slice(0, count)
    .map(({ first }) => first);
}
