/** The page of a plan has no script. This entry only collects its styles. */
import '../shared/theme.css';
import '../shared/page.css';
import './plan.css';
