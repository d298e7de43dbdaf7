J"
flush
--allroot"/data*A=1