/** Stubs of third-party APIs. */

/** The `state` that `provider` needs. */
export const providerState = () => ({ answers: new Map() });

/** An API that creates something with a random id for each request, but only once for each idempotency key. */
export function provider(prefix, describe = () => ({})) {
  return async (request, { state, random }) => {
    const key = request.headers.get('idempotency-key');
    const body = await request.json();
    const answer = state.answers.get(`${prefix} ${key}`) ?? { id: `${prefix}_${random.between(1e8, 1e9)}`, ...describe(body) };
    if (key !== null) state.answers.set(`${prefix} ${key}`, answer);
    return Response.json(answer);
  };
}
