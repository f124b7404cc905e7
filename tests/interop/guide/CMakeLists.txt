# The guide: the commands in its pages, the manifest for Kubernetes, the alert rules and the
# dashboard. The commands mostly wait, so other pages run beside them.
file(GLOB pages CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/docs/guide/*.md)
foreach(page ${pages})
    file(STRINGS ${page} transcripts REGEX "^(```|<!-- )console$")
    if(transcripts)
        get_filename_component(name ${page} NAME_WE)
        interop_test(slow "transcripts, ${name}" ${here}/guide/transcripts.py --bin ${bin} ${name}.md)
        set_tests_properties("interop: transcripts, ${name}" PROPERTIES PROCESSORS 2)
    endif()
endforeach()
interop_test(slow "pods of the manifest for Kubernetes" ${here}/guide/kubernetes.py --bin ${bin})

set(dashboard ${here}/guide/dashboard.py --bin ${bin})
interop_test(slow "the dashboard and the alerts use metrics that exist" ${dashboard} metrics)
interop_test(slow "Prometheus evaluates the dashboard and the alerts" ${dashboard} prometheus)
interop_test(slow "the dashboard and the alerts use metrics that exist, with --serf" ${dashboard} --serf metrics)
interop_test(slow "Prometheus evaluates the dashboard and the alerts, with --serf" ${dashboard} --serf prometheus)
interop_test(slow "memberlist-agent behind HAProxy" ${here}/agent_haproxy.sh ${bin})
