import { describe, expect, it } from 'vitest';
import type { Effect, Entry } from './entry.ts';
import { nameOfRequest, selectorsOf } from './names.ts';
import { RecordedProgram } from './recorded-program.ts';
import { refusalOf } from './refusals.ts';
import { answerOf, entryOf, requestOf } from './testing.ts';

const programOf = (entries: readonly Entry[], takenNames: readonly string[] = []) =>
  new RecordedProgram({ entries, notTested: [] }, { takenNames, isSkipped: (name) => name === 'createLike' });
const namesOf = (...given: Parameters<typeof programOf>) => programOf(...given).operations.map(({ name }) => name);

it.each([
  ['POST /edit.php?table=alias&id=7', 'address=sales', ['table=alias']],
  ['POST /', 'qa_operation=vote&text=hello', ['qa_operation=vote']],
  ['GET /enter?password=letmein&token=abcdef&code=x7Kq92LmPz', '', []],
])('%s with the form "%s" is told apart by %j', (line, form, selectors) => {
  expect(selectorsOf(requestOf(line, form))).toEqual(selectors);
});

describe('the name of a request', () => {
  it.each([
    ['createComment', 'POST /api/v1/posts/12/comments', {}],
    ['cancelOrder', 'POST /orders/3f2b8c1e-1111-4222-8333-abcdefabcdef/cancel', {}],
    ['signInEmail', 'POST /api/auth/sign-in/email', {}],
    ['login', 'POST /auth/simple/login', {}],
    ['createUser', 'POST /admin/users/new/', ''],
    ['saveTask', 'POST /?controller=TaskController&action=save', ''],
    ['login', 'POST /', '%40action=Login'],
    ['createAlias', 'POST /aliases', {}],
    ['updateProject', 'PATCH /projects/garden', {}],
    ['deleteIssue', 'POST /issues/4', '_method=delete'],
    ['addTag', 'POST /admin-ajax.php', 'action=add-tag'],
    ['archive', 'POST /notes?/archive', ''],
    ['addToCart', 'POST /graphql', { query: 'mutation AddToCart($id: ID!) { add(id: $id) { id } }' }],
    ['likePost', 'POST /graphql', { query: 'mutation { liked: likePost(id: 1) }' }],
    ['commentCreate', 'POST /rpc/comment/create', {}],
    ['vote', 'POST /livewire/update', { components: [{ calls: [{ method: 'vote' }] }] }],
    ['postCreate', 'POST /api/trpc/post.create?batch=1', { 0: { json: {} } }],
    ['walletWithdraw', 'POST /rpc', { jsonrpc: '2.0', method: 'wallet.withdraw', id: 1 }],
  ])('is %s for %s', (name, line, body) => {
    expect(nameOfRequest(requestOf(line, body))).toBe(name);
  });

  it('is that of the server action in a script', () => {
    const id = '40ab'.repeat(10);
    const script = answerOf(`(0,r.createServerReference)("${id}",r.callServer,void 0,r.findSourceMapURL,"addTodo")`, 200, {
      'content-type': 'application/javascript',
    });
    expect(namesOf([entryOf(requestOf('GET /page.js'), script), entryOf(requestOf('POST /', [], { 'next-action': id }))])).toEqual([
      'addTodo',
    ]);
  });

  it('gets a number if an earlier request or a written operation has it', () => {
    expect(
      namesOf(
        [1, 2].map(() => entryOf(requestOf('POST /posts'))),
        ['createPost'],
      ),
    ).toEqual(['createPost2', 'createPost3']);
  });
});

describe('an answer with a status below 400', () => {
  const post = requestOf('POST /orders');
  const flight = (row: string) => answerOf(`0:{"a":"$@1","f":""}\n1:${row}\n`, 200, { 'content-type': 'text/x-component' });

  it.each([
    ['errors of GraphQL', answerOf({ data: null, errors: [{ message: 'no' }] }), 422],
    ['errors in the payload of a mutation', answerOf({ data: { pay: { userErrors: [{ message: 'no' }] } } }), 422],
    ['an error in a batch of tRPC', answerOf([{ result: { data: 1 } }, { error: { message: 'no' } }], 207), 422],
    ['an error of JSON-RPC', answerOf({ jsonrpc: '2.0', id: 1, error: { code: 1 } }), 422],
    ['errors beside __typename', answerOf({ data: { __typename: 'Mutation', buy: { errors: ['no'] } } }), 422],
    ['a redirect that names an error', answerOf('', 302, { location: '/?error=INVALID_TOKEN' }), 422],
    ['a redirect of SvelteKit to the login', answerOf({ type: 'redirect', status: 303, location: '/login' }), 401],
    ['a redirect of Remix to the login', answerOf([{ _1: 2 }, 'redirect', '/login'], 202), 401],
    ['errors of next-safe-action', flight('{"serverError":"no"}'), 422],
    ['success: false', answerOf({ success: false }), 422],
    ['an error that a server action returns', flight('{"error":"no"}'), 422],
    ['an error that a server action throws', flight('E{"digest":"1"}'), 422],
    ['a redirect to the login', answerOf('', 302, { location: 'http://localhost/users/sign_in?next=/' }), 401],
  ])('is a refusal with %s', (_, answer, status) => {
    expect(refusalOf(post, answer)?.status).toBe(status);
  });

  it.each([
    ['errors without content', answerOf({ errors: { email: [] }, error: { code: 0, message: '' } })],
    ['empty errors', answerOf({ error: null, errors: [], data: { ok: true } })],
    ['a stored record that has failed', answerOf({ data: { id: 3, status: 'failed', error: 'declined' } })],
    ['a redirect elsewhere', answerOf('', 303, { location: '/plugin' })],
    ['the result of a server action', flight('{"error":"$undefined"}')],
  ])('is a success with %s', (_, answer) => {
    expect(refusalOf(post, answer)).toBeNull();
  });

  it('is a refusal if the replay gets a page where the recording had a redirect', () => {
    expect(refusalOf(post, answerOf('<title>New order</title>'), answerOf('', 302, { location: '/orders/1' }))?.reason).toBe(
      'a page (New order) in the place of a redirect',
    );
  });
});

it('a request is an operation if it changed data that not every page changes, and all others are listed', () => {
  const session: Effect = { kind: 'update', place: 'sessions' };
  const program = programOf([
    entryOf(requestOf('GET /posts'), undefined, { effects: [session] }),
    entryOf(requestOf('POST /graphql', { query: '{ me { id } }' }), undefined, { effects: [session] }),
    entryOf(requestOf('GET /confirm'), undefined, { effects: [session, { kind: 'update', place: 'users' }] }),
    entryOf(requestOf('POST /search'), undefined, { effects: [] }),
    entryOf(requestOf('POST /orders'), answerOf({ error: 'sold out' }), { effects: [session] }),
    entryOf(requestOf('POST /login'), answerOf('', 401)),
    entryOf(requestOf('POST /likes')),
  ]);
  expect(program.operations).toMatchObject([{ name: 'getConfirm' }, { name: 'login', isRefusal: true }]);
  expect(program.notTested.join('\n')).toMatch(
    /createLike, which `recording.skip`.*\n.*createOrder, which failed.*\n.*search, which changed no data.*\n.*sessions/,
  );
});

it('links that write are operations and have to write again, and one page stands for all that spend a quota', () => {
  const get = (path: string, place: string) => entryOf(requestOf(`GET ${path}`), undefined, { effects: [{ kind: 'update', place }] });
  const entries = [
    get('/verify?token=abc123x', 'users'),
    get('/unsubscribe?token=def456x', 'users'),
    get('/download', 'credits'),
    get('/export', 'credits'),
  ];
  expect(programOf(entries).operations.map(({ name, mustChangeData }) => [name, mustChangeData])).toEqual([
    ['getVerify', true],
    ['getUnsubscribe', true],
    ['getDownload', false],
  ]);
});

it('a write that came too late races with the operation that may have got there first', () => {
  const late = entryOf(requestOf('POST /bookings', { user: 'bob' }), answerOf('Sold out'), { effects: [] });
  expect(programOf([entryOf(requestOf('POST /bookings')), late]).operations[1]).toMatchObject({
    winners: ['createBooking'],
    mustChangeData: true,
  });
});

it('only a real logout is left out of the end of a recording', () => {
  const lines = ['DELETE /sessions/3', 'POST /sheets/3/sign-off', 'POST /catalog-offers', 'DELETE /session', 'POST /users/sign_out'];
  expect(programOf(lines.map((line) => entryOf(requestOf(line)))).end.without).toEqual(['deleteSession2', 'signOut']);
});
