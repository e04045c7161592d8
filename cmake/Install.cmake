# What the packages contain. They leave out the component systemd, which debhelper installs (scripts/package).
include(GNUInstallDirs)
install(TARGETS bookstored bookstorectl RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
# Examples, to be copied to /etc/bookstored: an installation never overwrites a configuration that somebody wrote.
install(FILES etc/alerts.yml etc/bookstored.conf etc/grafana.json etc/pygmy.conf etc/two-frontends.conf
        DESTINATION ${CMAKE_INSTALL_DATADIR}/bookstored)
install(PROGRAMS etc/examples/journal-to-postgres.py DESTINATION ${CMAKE_INSTALL_DATADIR}/bookstored/examples)
install(PROGRAMS packaging/entrance DESTINATION ${CMAKE_INSTALL_DATADIR}/bookstored)
# Alerts and messages name pages of the manual.
install(DIRECTORY docs DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/bookstorectl PATTERN man EXCLUDE)
# The manual pages come from the programs' help. They are made here, so that no build waits for them.
foreach(page bookstorectl.1 bookstored.conf.5 bookstored.8)
  install(CODE "execute_process(COMMAND \"${CMAKE_COMMAND}\" -E env \"SHOP_BIN=${CMAKE_BINARY_DIR}\"
                                        \"${CMAKE_SOURCE_DIR}/scripts/make-manual\" ${page}
                                OUTPUT_FILE \"${CMAKE_BINARY_DIR}/${page}\" COMMAND_ERROR_IS_FATAL ANY)")
  string(REGEX MATCH "[0-9]$" section ${page})
  install(FILES ${CMAKE_BINARY_DIR}/${page} DESTINATION ${CMAKE_INSTALL_MANDIR}/man${section})
endforeach()
foreach(program bookstored bookstorectl)
  install(FILES packaging/completion/bash RENAME ${program}
          DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions)
  install(FILES packaging/completion/zsh RENAME _${program}
          DESTINATION ${CMAKE_INSTALL_DATADIR}/zsh/vendor-completions)
endforeach()
# The units name the programs by their paths, which are known only now: `cmake --install` may be given another prefix.
install(CODE "set(source [[${CMAKE_SOURCE_DIR}/systemd]])
              set(units [[${CMAKE_BINARY_DIR}/units]])
              set(programs [[${CMAKE_INSTALL_BINDIR}]])" COMPONENT systemd)
install(CODE [[
  get_filename_component(prefix "${CMAKE_INSTALL_PREFIX}/" ABSOLUTE)
  get_filename_component(programs "${programs}" ABSOLUTE BASE_DIR "${prefix}")
  file(GLOB names RELATIVE "${source}" "${source}/*")
  foreach(name ${names})
    file(READ "${source}/${name}" unit)
    string(REPLACE /usr/bin/bookstore "${programs}/bookstore" unit "${unit}")
    file(WRITE "${units}/${name}" "${unit}")
  endforeach()]] COMPONENT systemd)
install(DIRECTORY ${CMAKE_BINARY_DIR}/units/ DESTINATION lib/systemd/system COMPONENT systemd)
install(FILES packaging/bookstored.sysusers RENAME bookstored.conf DESTINATION lib/sysusers.d COMPONENT systemd)
install(FILES packaging/bookstored.tmpfiles RENAME bookstored.conf DESTINATION lib/tmpfiles.d COMPONENT systemd)
