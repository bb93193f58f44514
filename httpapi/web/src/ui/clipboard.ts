import { useEffect, useState } from 'preact/compat';

/** The Clipboard API needs a secure context, which a laptop on a LAN is not. */
async function copy(value: string, beside: Element): Promise<void> {
  if (navigator.clipboard) return navigator.clipboard.writeText(value);
  const area = Object.assign(document.createElement('textarea'), { value, className: 'visually-hidden' });
  beside.after(area);
  area.select();
  document.execCommand('copy');
  area.remove();
  (beside as HTMLElement).focus();
}

/** Returns the click handler of a button that copies a value, and whether it has just done so. */
export function useCopy(value: string) {
  const [copied, setCopied] = useState(false);
  useEffect(() => {
    const timer = copied ? setTimeout(setCopied, 2000, false) : undefined;
    return () => clearTimeout(timer);
  }, [copied]);
  const onClick = (event: Event) => void copy(value, event.currentTarget as Element).then(() => setCopied(true));
  return { copied, onClick };
}
