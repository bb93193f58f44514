package meta_test

import _ "cairn/cluster/admission/admissiontest" // checks what work holds
