import { Page } from '../ui';

export default function ClusterPage() {
  return <Page title="Cluster" />;
}
