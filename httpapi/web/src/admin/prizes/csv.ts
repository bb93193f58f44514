import type { Schemas } from '../../data/model';

const COLUMNS = ['number', 'team', 'team_name', 'at', 'code', 'collected_at', 'revoked'] as const;

/** A cell that a spreadsheet may evaluate. Teams choose their own names. */
const FORMULA = /^'*[\s\p{Z}\p{Cf}]*[-=+@－＝＋＠]/u;

function cell(value: string | number | boolean = ''): string {
  const text = String(value).replace(FORMULA, "'$&");
  return /[",;\t\r\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}

/** Returns RFC 4180 CSV, with the byte order mark by which Excel recognizes UTF-8. */
export function winnersCsv(winners: Schemas['Winner'][]): string {
  const rows = winners.map((winner) => COLUMNS.map((column) => cell(winner[column])));
  return `\ufeff${[COLUMNS, ...rows].map((row) => `${row.join()}\r\n`).join('')}`;
}
