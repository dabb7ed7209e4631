"""See shop.mjs."""
import os, socket, threading, time, urllib.parse, urllib.request, uuid
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

FIXED = os.environ['FIXED'] == '1'
DAY = 86400


def redis(command):
    url, words = urllib.parse.urlparse(os.environ['REDIS_URL']), command.split()
    with socket.create_connection((url.hostname, url.port)) as connection:
        connection.sendall((f'*{len(words)}\r\n' + ''.join(f'${len(word)}\r\n{word}\r\n' for word in words)).encode())
        return connection.recv(100).decode().split('\r\n')[0]


def bank(path, headers={}, timeout=None):
    urllib.request.urlopen(urllib.request.Request(f'http://bank.example/{path}', b'{}', headers), timeout=timeout).read()


def pay_out():
    if redis('SET lock taken NX PX 30000') != '+OK':
        return 409
    done = threading.Event()

    def renew():
        while FIXED and not done.wait(10):
            redis('PEXPIRE lock 30000')

    threading.Thread(target=renew).start()
    is_due = redis('EXISTS paid') == ':0'
    if is_due:
        bank('payouts')
        redis('SET paid yes')
    done.set()
    redis('DEL lock')
    return 200 if is_due else 409


def charge():
    headers = {'Idempotency-Key': str(uuid.uuid4())} if FIXED else {}
    try:
        bank('charges', headers, 20)
    except OSError:
        bank('charges', headers)
    return 200


def subscribe():
    redis('SET subscribed yes')
    return 200


def send_statements():
    while True:
        time.sleep(DAY - (time.time() - 3 * 3600) % DAY + 0.05)
        if FIXED and redis(f'SET day:{int(time.time() // DAY)} taken NX') != '+OK':
            continue
        if redis('EXISTS subscribed') == ':1':
            bank('statements')


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        self.send_response({'/payOut': pay_out, '/charge': charge, '/subscribe': subscribe}[self.path]())
        self.send_header('content-length', '0')
        self.end_headers()


if os.environ['BUG'] == 'daily':
    threading.Thread(target=send_statements).start()
ThreadingHTTPServer(('127.0.0.1', int(os.environ['PORT'])), Handler).serve_forever()
