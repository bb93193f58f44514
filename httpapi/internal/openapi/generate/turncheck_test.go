package main

import _ "cairn/cluster/admission/admissiontest" // checks what work holds
