/** Vitest evaluates this file before each test file, but its imports only once. A second hook would bypass those of the simulator. */
import './built-scripts.ts';
import './import-hook.ts';
