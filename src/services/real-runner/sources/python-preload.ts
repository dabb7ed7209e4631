/**
 * The `sitecustomize.py` that does for Python what `preload.ts` does for Node.js, and writes to the same log.
 * Drivers in C write to their sockets unseen, so it wraps the methods that get the statements. It imports none of their modules itself,
 * because gevent has to patch some before their first use.
 */
import { TRACED_BYTES } from './write-log.ts';

const SCRIPT = `import os, sys

def _install(folder, marker, log, traced_bytes):
    from importlib.machinery import PathFinder, SourceFileLoader

    # The class, its method, and the position of the argument with the text.
    senders = {
        'django.db.backends.utils': ('CursorWrapper', 'execute', 1),
        'sqlalchemy.engine.default': ('DefaultDialect', 'do_execute', 2),
        'pymysql.cursors': ('Cursor', 'execute', 1),
        'http.client': ('HTTPConnection', 'send', 1),
    }
    foreign = (folder, os.path.dirname(os.__file__) + os.sep, '<')

    def note(text):
        import json
        frames, frame = [], sys._getframe()
        while frame is not None:
            path = frame.f_code.co_filename
            if not path.startswith(foreign) and '/site-packages/' not in path and '/dist-packages/' not in path and path.endswith('.py'):
                frames.append('%s:%d:1' % (os.path.abspath(path), frame.f_lineno))
            frame = frame.f_back
        # A statement is sent as it is only up to its first placeholder.
        sent = text.split('%')[0].encode() if isinstance(text, str) else text
        with open(log, 'a') as file:
            file.write(json.dumps({'text': sent[:traced_bytes].decode('latin1'), 'frames': frames}) + '\\n')

    def wrap(owner, name, position):
        import functools
        original = getattr(owner, name, None)
        if original is None:
            return

        @functools.wraps(original)
        def traced(*args, **named):
            try:
                if os.access(marker, os.F_OK):
                    note(args[position])
            except Exception:
                pass  # The step then has no line.
            return original(*args, **named)

        setattr(owner, name, traced)

    # The classes of sqlite3 cannot be changed, so subclasses become its default factories.
    def wrap_sqlite(module):
        class Cursor(module.Cursor):
            pass

        class Connection(module.Connection):
            def cursor(self, factory=Cursor):
                return super().cursor(factory)

        for name in ('execute', 'executemany', 'executescript'):
            wrap(Cursor, name, 1)
            wrap(Connection, name, 1)
        connect = module.connect
        module.connect = lambda *args, **named: connect(*args, **(named if len(args) > 5 else dict({'factory': Connection}, **named)))

    class Loader(SourceFileLoader):
        def exec_module(self, module):
            SourceFileLoader.exec_module(self, module)
            if self.name == 'sqlite3':
                return wrap_sqlite(module)
            class_name, name, position = senders[self.name]
            wrap(getattr(module, class_name, None), name, position)

    class Finder:
        def find_spec(self, name, path=None, target=None):
            spec = PathFinder.find_spec(name, path, target) if name in senders or name == 'sqlite3' else None
            if spec is not None and type(spec.loader) is SourceFileLoader:
                spec.loader = Loader(name, spec.origin)
            return spec

    sys.meta_path.insert(sys.meta_path.index(PathFinder), Finder())

if sys.version_info[0] >= 3:
    _install(*_settings)

# This file hides the sitecustomize of the project or the system, which still has to run.
sys.path[:] = [path for path in sys.path if path != _settings[0]]
_own = sys.modules.pop('sitecustomize')
try:
    import sitecustomize
except ImportError as error:
    if getattr(error, 'name', 'sitecustomize') != 'sitecustomize':
        raise
    sys.modules['sitecustomize'] = _own
`;

export const pythonPreloadScript = (folder: string, marker: string, log: string): string =>
  `_settings = ${JSON.stringify([folder, marker, log, TRACED_BYTES])}\n${SCRIPT}`;
