import { describe } from '@jest/globals';
import { testSeeds } from './thousands.ts';

describe('the operator in a simulated Kubernetes', () => testSeeds(2_501, 2_500));
