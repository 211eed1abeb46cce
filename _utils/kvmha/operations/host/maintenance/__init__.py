"""Taking one host out of service, and bringing it back."""
