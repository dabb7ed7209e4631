/** The entry point `lightcone/protocols/benor`. */
export { BenOr, type BenOrConfig, type BenOrMessage, type Bit, CoinlessBenOr, messageSchema } from '../../protocols/benor/index.ts';
