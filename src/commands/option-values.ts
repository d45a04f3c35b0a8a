import { parseBytes } from '../lib/bytes.ts';
import type { OptionFormat } from './option-table.ts';

/** Matches a size or percentage as users type it. All commands share this syntax. */

const QUANTITY = /^(\d+(?:\.\d*)?|\.\d+)\s*(%|[KMGTP]i?B?)?$/i;

function parseQuantity(text: string): { readonly amount: number; readonly unit: string } | undefined {
  const [, amount, unit = ''] = QUANTITY.exec(text.trim()) ?? [];
  return amount === undefined ? undefined : { amount: Number(amount), unit: unit.charAt(0).toUpperCase() };
}

/** Parses `16G`, `16GB`, `16Gi` or `16 GiB` into bytes. All units are binary, as in Proxmox VE. */
export function parseSize(text: string): number | undefined {
  const quantity = parseQuantity(text);
  const bytes = quantity && parseBytes(`${quantity.amount}${quantity.unit}i`);
  return bytes && Number.isFinite(bytes) ? bytes : undefined;
}

const MAX_PERCENT = 10_000;

/** Parses `20%` or `20 %` into 0.2. */
export function parsePercentage(text: string): number | undefined {
  const quantity = parseQuantity(text);
  return quantity?.unit === '%' && quantity.amount <= MAX_PERCENT ? quantity.amount / 100 : undefined;
}

/** Parses `0.2` or `20%` into a fraction from 0 to 1. */
function parseFraction(text: string): number | undefined {
  const fraction = bareNumber(text) ?? parsePercentage(text);
  return fraction !== undefined && fraction <= 1 ? fraction : undefined;
}

function bareNumber(text: string): number | undefined {
  const quantity = parseQuantity(text);
  return quantity?.unit === '' ? quantity.amount : undefined;
}

/**
 * Guesses the unit of a size that has none. Numbers below `minMebibytes` are read as GiB, numbers from 2^26
 * up as bytes, and numbers in between as MiB.
 */
function withLikelyUnit(text: string, minMebibytes: number): string {
  const amount = bareNumber(text);
  if (amount === undefined) return text.replace(/(\d),(\d\d?)(?!\d)/, '$1.$2');
  if (amount >= 2 ** 26) return `${Math.round(amount / 2 ** 20)}Mi`;
  return `${amount}${amount < minMebibytes ? 'Gi' : 'Mi'}`;
}

function asLikelyPercentage(text: string): string {
  const amount = bareNumber(text);
  if (amount === undefined) return text.replace(',', '.');
  return `${amount < 1 ? Number((amount * 100).toFixed(6)) : amount}%`;
}

export const MEMORY_SIZE: OptionFormat = {
  name: 'a size such as 16Gi or 512Mi',
  matches: (text) => parseSize(text) !== undefined,
  suggest: (text) => withLikelyUnit(text, 256),
};

export const DISK_SIZE: OptionFormat = { ...MEMORY_SIZE, suggest: (text) => withLikelyUnit(text, 16_384) };

export const PERCENTAGE: OptionFormat = {
  name: 'a percentage such as 20%',
  matches: (text) => parsePercentage(text) !== undefined,
  suggest: asLikelyPercentage,
};

export const FRACTION: OptionFormat = {
  name: 'a fraction from 0 to 1, such as 0.2 or 20%',
  matches: (text) => parseFraction(text) !== undefined,
  suggest: asLikelyPercentage,
  normalize: (text) => (text.includes('%') ? String(parseFraction(text)) : text),
};

/** Parses `memory=256Gi,cpus=32`, with the keys in any order. */
export function parseNodeSize(text: string) {
  const pairs = text.split(',').map((pair) => pair.split('=').map((part) => part.trim()));
  if (pairs.length !== 2 || pairs.some((pair) => pair.length !== 2)) return undefined;
  const field = (name: string) => pairs.find(([key]) => key?.toLowerCase() === name)?.[1] ?? '';
  const memoryBytes = parseSize(field('memory'));
  return memoryBytes && /^[1-9]\d{0,3}$/.test(field('cpus'))
    ? { memoryBytes, cpus: Number(field('cpus')) }
    : undefined;
}

export const NODE_SIZE: OptionFormat = {
  name: 'a size such as memory=256Gi,cpus=32',
  matches: (text) => parseNodeSize(text) !== undefined,
  suggest: (text) =>
    text
      .replace(/\b(?:mem|ram)=/i, 'memory=')
      .replace(/\b(?:cpu|cores)=/i, 'cpus=')
      .replace(/(?<=memory=)[^,]+/i, (size) => withLikelyUnit(size, 8_192)),
};
