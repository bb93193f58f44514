/** The links to a table that the server writes for a spreadsheet. */

import { Download } from 'lucide-preact';
import { locale } from '../../i18n';
import { results } from '../../i18n/console';
import { downloadUrl } from '../data';
import { saveTable } from './saveTable';

const t = results.exports;

export interface Sheet {
  title: string;
  /** The name of the file, without its extension. */
  name: string;
  path: string;
  query?: Record<string, string | undefined>;
}

export const workbookOf = ({ title, name, path, query }: Sheet) => ({
  title: t.asWorkbook({ title }),
  name: `${name}.xlsx`,
  url: downloadUrl(path, { ...query, type: 'xlsx', lang: locale }),
});

/** Offers a table as a workbook, which opens in every language, and then as CSV. */
export function SheetLinks(sheet: Sheet) {
  const { title, name, url } = workbookOf(sheet);
  return (
    <span className="row wrap">
      <a className="button secondary" href={url} download={name} onClick={saveTable}>
        <Download /> {title}
      </a>
      <CsvLink {...sheet} />
    </span>
  );
}

export function CsvLink({ title, name, path, query }: Sheet) {
  // Without a byte order mark, some spreadsheets read UTF-8 in a legacy code page.
  const url = downloadUrl(path, { ...query, bom: true, lang: locale });
  return (
    <a className="button quiet" href={url} download={`${name}.csv`} aria-label={t.asCsv({ title })} onClick={saveTable}>
      {t.csv}
    </a>
  );
}
