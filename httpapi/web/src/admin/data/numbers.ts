/** Numbers as the user's browser writes them. */

const localSeparator = (): string => (new Intl.NumberFormat().format(0.5).includes(',') ? ',' : '.');

/**
 * Returns a typed number in JSON's notation, without a loss of digits, or undefined if it is none. Either a point or a
 * comma separates the decimals. The locale decides only where both readings are possible, as in "1,250".
 */
export function plainNumber(text: string, separator = localSeparator()): string | undefined {
  const typed = text.trim().replace('−', '-');
  const [, whole, group, mark, decimals] =
    /^(-?[1-9]\d{0,2}([.,'’\s])\d{3}(?:\2\d{3})*)(?:(?!\2)([.,])(\d*))?$/.exec(typed) ?? [];
  const isDecimal = group === separator && !mark && whole!.split(group).length === 2;
  if (whole && !isDecimal) return whole.replaceAll(group!, '') + (decimals ? `.${decimals}` : '');
  if (!/^-?(\d+[.,]?\d*|[.,]\d+)(e[+-]?\d+)?$/i.test(typed)) return undefined;
  return typed
    .replace(/[.,]$/, '')
    .replace(',', '.')
    .replace(/^(-?)\./, (_, sign) => `${sign}0.`);
}

/** Writes a plain number so that plainNumber reads it back. Any other text is unchanged. */
export function localNumber(plain: string, separator = localSeparator()): string {
  return /^-?\d+\.\d+(e[+-]?\d+)?$/i.test(plain) ? plain.replace('.', separator) : plain;
}
