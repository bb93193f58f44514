import { createRoot } from 'preact/compat/client';
import '../ui/base.css';
import '../ui/reload';
import '../ui/controls.css';
import '../ui/surfaces.css';
import { Home } from './Home';

createRoot(document.getElementById('root')!).render(<Home />);
