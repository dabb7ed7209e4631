/** Connection strings of MySQL and MongoDB: `SCHEME://USER:PASSWORD@HOST:PORT,HOST:PORT/DATABASE?NAME=VALUE`. No error repeats one. */
import { LightconeError, pickFields } from '../../../base/core/index.ts';
import { type AddressForm, distinctServers, FORM_FIELDS, parseServerAddress, type ServerAddress } from './server-address.ts';
import { type Encryption, type TlsSettings, tlsOf } from './tls-settings.ts';

/** The parameters, by their names in lower case. */
type Parameters = { readonly [name: string]: string | undefined };

/** What the parameters of one address ask for. */
interface Options {
  readonly tls: TlsSettings | undefined;
  readonly database?: string;
}

export interface ConnectionForm extends AddressForm {
  /** Further schemes with the same meaning. */
  readonly synonyms?: readonly string[];
  /** The parameters that have an effect or cannot matter to a watcher. Any other one is refused. */
  readonly parameters: RegExp;
  optionsOf(parameters: Parameters, path: string, refuse: (what: string) => never): Options;
}

function serversOf(text: string, place: number, form: ConnectionForm, access: Encryption & { readonly password?: string | undefined }) {
  const refuse = (what: string): never => {
    throw new LightconeError('LC_USAGE', `address ${place} ${what}`, { place });
  };
  const [, scheme = '', login = '', hosts = '', path = '', query = ''] =
    /^([a-z+]+):\/\/([^?]*@)?([^/?]*)\/?([^?]*)\??(.*)$/s.exec(text) ?? [];
  if (scheme === `${form.scheme}+srv`) refuse('needs a lookup of SRV records: name the members themselves, with `tls=true`');
  const written = form.synonyms?.includes(scheme) === true ? form.scheme : scheme;
  const servers = hosts.split(',').map((host) => parseServerAddress(`${written}://${login}${host}`, place, pickFields(form, FORM_FIELDS)));
  const pairs = [...new URLSearchParams(query)].map(([name, value]) => [name.toLowerCase(), value] as const);
  // An unescaped password may have ended up among the parameters, so the name is not shown.
  const unknown = pairs.findIndex(([name]) => !form.parameters.test(name));
  if (unknown >= 0)
    refuse(`has a parameter (number ${unknown + 1}) that \`watch\` does not know: leave it out, or write a ? in a password as %3F`);
  const { tls: own, ...options } = form.optionsOf(Object.fromEntries(pairs), path, refuse);
  const settings =
    own === undefined ? access.tls : { ...own, ...Object.fromEntries(Object.entries(access.tls ?? {}).filter(([, v]) => v !== undefined)) };
  const tls = settings === undefined ? {} : { tls: tlsOf(settings, access.textOf) };
  return servers.map((server) => ({
    ...(access.password === undefined ? {} : { password: access.password }),
    ...server,
    ...options,
    ...tls,
  }));
}

/** Each host of each address is one server. Throws LC_USAGE and LC_FILE. */
export const serversIn = (
  addresses: readonly string[],
  form: ConnectionForm,
  access: Encryption & { readonly password?: string | undefined },
): readonly (ServerAddress & { readonly database?: string })[] =>
  distinctServers(addresses.flatMap((text, i) => serversOf(text, i + 1, form, access)));

const mysqlModes: { readonly [mode: string]: TlsSettings['verify'] } = { REQUIRED: 'none', VERIFY_CA: 'ca', VERIFY_IDENTITY: 'full' };

export const mysqlForm: ConnectionForm = {
  system: 'MySQL',
  scheme: 'mysql',
  synonyms: ['mariadb'],
  port: 3306,
  login: true,
  parameters: /^(ssl-(mode|ca|cert|key)|charset|timezone|connect.?timeout|connection.?limit|pool.?timeout)$/,
  optionsOf({ 'ssl-ca': caFile, 'ssl-cert': certificateFile, 'ssl-key': keyFile, 'ssl-mode': given }, _path, refuse) {
    const mode = given?.toUpperCase() ?? (caFile !== undefined ? 'VERIFY_CA' : certificateFile !== undefined ? 'REQUIRED' : 'DISABLED');
    if (mode === 'DISABLED' || mode === 'PREFERRED') return { tls: undefined };
    if (!Object.hasOwn(mysqlModes, mode))
      refuse(`has an ssl-mode that is none of DISABLED, PREFERRED, ${Object.keys(mysqlModes).join(', ')}`);
    return { tls: { caFile, certificateFile, keyFile, verify: mysqlModes[mode] } };
  },
};

export const mongodbForm: ConnectionForm = {
  system: 'MongoDB',
  scheme: 'mongodb',
  port: 27_017,
  login: true,
  parameters:
    /^(auth(source|mechanism)|ssl|tls(|cafile|certificatekeyfile(password)?|insecure|allowinvalid(certificates|hostnames))|replicaset|appname|directconnection|retry(reads|writes)|w|journal|read(preference(tags)?|concernlevel)|(max|min)\w+|\w+ms|compressors|uuidrepresentation)$/,
  optionsOf(parameters, path, refuse) {
    const { authmechanism: mechanism = 'DEFAULT', tlscafile: caFile, tlscertificatekeyfile: keyFile } = parameters;
    if (!/^(DEFAULT|SCRAM-SHA-(1|256)|MONGODB-X509)$/.test(mechanism))
      refuse('has an authMechanism that is neither SCRAM nor MONGODB-X509');
    const database = mechanism === 'MONGODB-X509' ? '$external' : (parameters.authsource ?? (path || 'admin'));
    const isOn = (name: string): boolean => parameters[name] === 'true';
    if (!isOn('tls') && !isOn('ssl') && caFile === undefined && keyFile === undefined) return { database, tls: undefined };
    const verify = isOn('tlsinsecure') || isOn('tlsallowinvalidcertificates') ? 'none' : isOn('tlsallowinvalidhostnames') ? 'ca' : 'full';
    return { database, tls: { caFile, certificateFile: keyFile, keyFile, keyPassword: parameters.tlscertificatekeyfilepassword, verify } };
  },
};
