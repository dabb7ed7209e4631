/** The project's tests are run again for each search, so their recording only has to say which requests to expect. */
import type { Entry, RequestMessage } from '../entry.ts';
import { isReading, nameOfRequest } from '../names.ts';

const EMPTY = { headers: [], body: '', isBinary: false } as const;

/** Keeps the route, the procedure, the status and the effects, and no value. `pattern` is the path with `{}` for its parameters. */
export function outlineOfTestEntry({ request, response, ...entry }: Entry, pattern: string): Entry {
  const operationName = nameOfRequest({ ...request, path: request.path.replace(/^[^?]*/, () => pattern) });
  const bare: RequestMessage = { ...request, ...EMPTY, path: pattern };
  const isNamedByRoute = nameOfRequest(bare) === operationName && isReading(bare) === isReading(request);
  // Any procedure is written as in GraphQL, whose name and kind are read back.
  const body = isNamedByRoute ? '' : JSON.stringify({ operationName, ...(isReading(request) && { query: `{ ${operationName} }` }) });
  return { ...entry, request: { ...bare, body }, response: { ...EMPTY, status: response.status }, mail: [] };
}
