// SPDX-License-Identifier: MIT
// inputs: turns the inputs into arguments of rlock, which checks their values.
import { resolve } from 'node:path';
import { input } from './workflow.mjs';

/**
 * The allowed options.  A setting also goes into the configuration file, because later steps need
 * it to find the same lock.
 * @type {Record<string, {value?: 'text' | 'path', isSetting?: boolean}>}
 */
const OPTIONS = {
  shared: {},
  fence: {},
  supersede: {},
  slots: { value: 'text' },
  'max-run': { value: 'text' },
  'kill-after': { value: 'text' },
  signal: { value: 'text' },
  replicas: { value: 'text' },
  prefix: { value: 'text', isSetting: true },
  'connect-timeout': { value: 'text', isSetting: true },
  'command-timeout': { value: 'text', isSetting: true },
  'password-file': { value: 'path', isSetting: true },
  'tls-cacert': { value: 'path', isSetting: true },
  'tls-cert': { value: 'path', isSetting: true },
  'tls-key': { value: 'path', isSetting: true },
  'tls-servername': { value: 'text', isSetting: true },
  'tls-insecure': { isSetting: true },
};
/** @type {Record<string, string>} */
const LETTERS = { s: 'shared', j: 'slots', E: 'conflict-exit-code' };
const UNSAFE = ['conflict-exit-code', 'once', 'every', 'on-lost', 'on-unreachable'];
/** @type {Record<string, string>} */
const INPUTS = { '-n': 'wait: 0', '-w': 'wait', '-t': 'ttl', '-k': 'key', '-u': 'url', '--wait': 'wait', '--ttl': 'ttl', '--note': 'note' };
const NOTE_MAX_BYTES = 80;
/** A deploy should survive an outage of half a minute, which rlock's own default does not allow. */
const DEFAULT_TTL = '2m';
const DEFAULT_KILL_AFTER = '5s';
/** @type {[beginning: RegExp, ms: number][]} */
const UNITS = [[/^n/, 1e-6], [/^([uµμ]|mic)/, 1e-3], [/^(ms|mil)/, 1], [/^m/, 60e3], [/^h/, 3600e3], [/^d/, 86400e3], [/^w/, 604800e3]];

/** @typedef {[name: string, value: string]} Setting */

/** @param {string} name */
export function takesPath(name) {
  return OPTIONS[name]?.value === 'path';
}

/**
 * Splits at whitespace, except within quotes.  Nothing is expanded.
 * @param {string} text
 */
function splitWords(text) {
  const quoted = /"([^"]*)"|'([^']*)'/g;
  if (/["']/.test(text.replace(quoted, ''))) throw new Error('options: a quote is not closed');
  const words = text.match(/(?:"[^"]*"|'[^']*'|[^\s"'])+/g) ?? [];
  return words.map((word) => word.replace(quoted, '$1$2'));
}

/**
 * @param {string} word
 * @returns {{typed: string, name: string, value: string | undefined}}
 */
function parseOption(word) {
  const [, typed, value] = /^(--[a-z-]+)(?:=(.*))?$/s.exec(word) ?? /^(-[a-zA-Z])(.+)?$/s.exec(word) ?? [];
  // The word could be a password, so it is not shown.
  if (!typed) throw new Error('options: an argument is neither an option nor the value of an option');
  const name = typed.length > 2 ? typed.slice(2) : LETTERS[typed[1]] ?? '';
  if (UNSAFE.includes(name)) {
    throw new Error(`options: ${typed} is not allowed, because the job could then continue without the lock`);
  }
  if (Object.hasOwn(INPUTS, typed)) throw new Error(`options: instead of ${typed}, use the input ${INPUTS[typed]}`);
  if (!Object.hasOwn(OPTIONS, name)) {
    throw new Error(`options: ${typed} is not one of --${Object.keys(OPTIONS).join(', --')}`);
  }
  return { typed, name, value };
}

/** @param {string} text */
function readOptions(text) {
  /** @type {string[]} */
  const args = [];
  /** @type {Setting[]} */
  const settings = [];
  const words = splitWords(text);
  let interrupts = false;
  for (let word = words.shift(); word !== undefined; word = words.shift()) {
    const { typed, name, value: attached } = parseOption(word);
    const option = OPTIONS[name];
    let value = attached ?? (option.value && !words[0]?.startsWith('-') ? words.shift() : undefined);
    if (!option.value !== (value === undefined)) {
      throw new Error(`options: ${typed} ${option.value ? 'needs a' : 'takes no'} value`);
    }
    // This signal is for the job's processes, so rlock does not get the option.
    if (name === 'signal') {
      interrupts = /^((SIG)?INT|2)$/i.test(value ?? '');
      if (!interrupts) throw new Error('options: --signal must be INT (omit the option for SIGTERM)');
      continue;
    }
    if (value && option.value === 'path') value = resolve(value);
    args.push(value === undefined ? `--${name}` : `--${name}=${value}`);
    if (option.isSetting) settings.push([name, value ?? 'yes']);
  }
  return { args, settings, interrupts };
}

/**
 * Parses a duration as src/util/parse.c does, but leaves validation to rlock.
 * @param {string} text
 */
export function durationToMs(text) {
  let ms = 0;
  for (const [, number, unit] of text.toLowerCase().matchAll(/(\d+[.,]\d+|\.?\d+)\.?\s*([a-zµμ]*)/g)) {
    ms += Number(number.replace(',', '.')) * (UNITS.find(([beginning]) => beginning.test(unit))?.[1] ?? 1000);
  }
  return Math.round(ms);
}

/** A long default note is cut at the start, to keep the run ID.  It is ASCII, so slice is safe. */
function readNote() {
  const { GITHUB_REPOSITORY: repository = '', GITHUB_JOB: job = '', GITHUB_RUN_ID: run = '' } = process.env;
  const note = input('note') || `${repository} ${job} run ${run}`.slice(-NOTE_MAX_BYTES);
  const { read } = new TextEncoder().encodeInto(note, new Uint8Array(NOTE_MAX_BYTES));
  return note.slice(0, read).trim();
}

/**
 * A missing secret expands to an empty string, which must not silently select the default server.
 * An omitted input is not empty, because action.yml gives it the value "default".
 */
function readUrl() {
  const isDefault = process.env.INPUT_URL === undefined || input('url') === 'default';
  if (!isDefault && !input('url')) throw new Error('url: the input is empty (is a secret missing or misspelled?)');
  if (isDefault && process.env.RLOCK_URL?.trim() === '') {
    throw new Error('RLOCK_URL is empty (is a secret missing or misspelled?)');
  }
  return isDefault ? '' : input('url');
}

export function readInputs() {
  const keys = input('key').split(/[\r\n]/).map((key) => key.trim()).filter(Boolean);
  if (keys.length === 0) throw new Error('key: the name of the lock is missing');
  const { args, settings, interrupts } = readOptions(input('options'));
  args.push(...keys.map((key) => `--key=${key}`), `--note=${readNote()}`);
  if (input('wait')) args.push(`--wait=${input('wait')}`);
  if (input('ttl') || !process.env.RLOCK_TTL?.trim()) args.push(`--ttl=${input('ttl') || DEFAULT_TTL}`);
  const killAfter = args.findLast((arg) => arg.startsWith('--kill-after=')) ?? DEFAULT_KILL_AFTER;
  return { keys, args, settings, interrupts, url: readUrl(), killAfterMs: durationToMs(killAfter) };
}
