import { expect, it } from 'vitest';
import { findIssuers } from './issuers.ts';

it("an issuer is known by its variable or its path, unless it has one of the service's ports", () => {
  const issuers = { KEYCLOAK_URL: 'http://localhost:8080', IDP: 'http://idp:8180/realms/a', AUTH_ISSUER: 'https://id.example/' };
  const own = { OIDC_CALLBACK: 'http://localhost:4000/back', ISSUER: 'http://localhost:3000', JWT_ISSUER: 'http://localhost:5000' };
  expect(findIssuers({ ...issuers, ...own, OIDC_SCOPE: 'openid' }, 3000)).toEqual(Object.values(issuers));
});
