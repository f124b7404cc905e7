# Debian programs with older versions of memberlist. The test watches them for two minutes. With
# sanitizers, half a minute is enough for the code on our side.
set(seconds 120)
if(sanitized)
    set(seconds 30)
endif()
foreach(peer serf alertmanager)
    interop_test(slow "old peer ${peer}"
        ${PROJECT_SOURCE_DIR}/scripts/interop old-peers --bin ${bin} --peer ${peer} --seconds ${seconds})
endforeach()
interop_test(slow "serf, with Debian's older one" ${here}/serf/serf.py --bin ${bin} --old-serf serf)
interop_test(slow "serf with raised limits, with Debian's older one"
    ${here}/serf/raised_limits.py --bin ${bin} --serf serf)
