// SPDX-License-Identifier: MIT
// workflow: how a step talks to the runner: inputs, the log, and the runner's files.
import { appendFileSync } from 'node:fs';

/** @param {string} name */
export function input(name) {
  return (process.env[`INPUT_${name.toUpperCase()}`] ?? '').trim();
}

/**
 * Prints a line that may quote a key or a process.  A leading "::" and any "##[" are broken up,
 * because the runner would execute them as workflow commands.
 * @param {string} line
 */
export function say(line) {
  console.log(line.replace(/[\r\n]/g, ' ').replace(/^(\s*):(?=:)/, '$1: ').replaceAll('##[', '## ['));
}

/**
 * @param {'warning' | 'error'} level
 * @param {string} text
 */
export function annotate(level, text) {
  console.log(`::${level}::${text.replace(/[%\r\n]/g, encodeURIComponent)}`);
}

/**
 * Sets a variable for later steps, an output, or a value for the post step.
 * @param {'ENV' | 'OUTPUT' | 'STATE'} file
 * @param {string} name
 * @param {string} value
 */
export function store(file, name, value) {
  if (/[\r\n]/.test(value)) throw new Error(`${name} has more than one line`);
  appendFileSync(required(`GITHUB_${file}`), `${name}=${value}\n`);
}

/** @param {string} directory */
export function addToPath(directory) {
  appendFileSync(required('GITHUB_PATH'), `${directory}\n`);
}

/** @param {string} name */
export function required(name) {
  const value = process.env[name];
  if (!value) throw new Error(`${name} is not set, so this is not a step of a workflow`);
  return value;
}

/** @param {unknown} error */
export function messageOf(error) {
  return error instanceof Error ? error.message : String(error);
}

/**
 * Runs a step, which fails with the message of any error.
 * @param {() => Promise<void>} step
 */
export function runStep(step) {
  // Node.js would exit with 0 if the step waited for something that cannot come any more.
  process.exitCode = 1;
  step().then(
    () => (process.exitCode = 0),
    (error) => annotate('error', messageOf(error)));
}
