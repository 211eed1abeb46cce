vms[1].domain: {seclabels: [{model: dac, type: static, label: "ap1:ap1"}]}
