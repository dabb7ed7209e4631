const headers = { 'content-type': 'application/json' };
async function send(path, body) {
  const response = await fetch(process.env.BASE_URL + path, { method: body ? 'POST' : 'GET', headers, body: JSON.stringify(body) });
  if (!response.ok) throw new Error(`${path} got status ${response.status}`);
  return response.json();
}

const tina = { name: 'tina', password: 'made-up-password' };
await send('/register', tina);
headers.authorization = `Bearer ${(await send('/login', tina)).token}`;
await send('/seats', { seat: 14 });
await send('/bookings', { room: 3, starts: '2040-05-10', ends: '2040-05-14' });
await send('/bills', { number: (await send('/form')).next });
