validate.vm: ap1
