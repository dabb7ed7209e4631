"""Serves POST /NAME with the handler of that name. A handler returns False to refuse."""
import os
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

ADVISORY_LOCK = "SELECT pg_advisory_xact_lock(hashtext('members'))"
SQLITE_FILE = os.environ.get('SQLITE_FILE')


def retry(work):
    try:
        return work()
    except Exception as error:
        if 'could not serialize' not in str(error):
            raise
        return retry(work)


def serve(handlers, after_request=lambda: None):
    class Handler(BaseHTTPRequestHandler):
        def do_POST(self):
            try:
                status = 409 if handlers[self.path[1:]]() is False else 200
            except Exception as error:
                self.log_error('%r', error)
                status = 500
            after_request()
            self.send_response(status)
            self.send_header('Content-Length', '0')
            self.end_headers()

        def do_GET(self):
            self.send_error(404)

    ThreadingHTTPServer(('127.0.0.1', int(os.environ['PORT'])), Handler).serve_forever()
