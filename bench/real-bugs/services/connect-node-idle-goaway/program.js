import { getJson } from '../support/http.js';
import { RECOVERY } from '../support/recovery.js';

export default {
  services: { api: { entry: './api.js' }, prices: { entry: './prices.js', port: 8080 } },
  env: { PRICES_URL: 'http://prices:8080' },
  operations: { view: ({ url, id }) => fetch(`${url}/products/${id}`) },
  check: ({ url, eventually }) => eventually(async () => (await getJson(`${url}/products/1`)).cents === 999, RECOVERY),
};
