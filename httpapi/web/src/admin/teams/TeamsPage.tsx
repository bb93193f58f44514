import { Page } from '../ui';

export default function TeamsPage() {
  return <Page title="Teams" />;
}
