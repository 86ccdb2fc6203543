// A job's name, as a link unless the user may not read the job.
import { Link } from 'react-router';
import { isHidden } from '../../lib/pipeline';
import { jobAddress } from '../../parts/palette';

export const JobLink = ({ name }: { name: string }) =>
  isHidden(name) ? name : <Link to={jobAddress(name)}>{name}</Link>;
