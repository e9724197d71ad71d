# wrap.mk - the functions that these tests replace

HEALTH_CALLS = diverged_foreign_leader_trouble diverged_survivor_trouble \
	access_lists_error campaign_trouble bootstrap_trouble fullness_warns \
	key_room_warns signing_state
WRAP_test_health = $(WRAP_ALONE) $(HEALTH_CALLS:%=-Wl,--wrap=%)
