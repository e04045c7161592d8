// Host names for one process, loaded with LD_PRELOAD. getaddrinfo() reads the file that FAKE_NAMES names,
// anew each time. A line is "NAME MILLISECONDS ADDRESS...": the look-up takes that long, and fails if there
// is no address. Other names do not exist. No look-up reaches a real resolver.
#include <chrono>
#include <cstdlib>
#include <fstream>
#include <sstream>
#include <string>
#include <thread>

#include <dlfcn.h>
#include <netdb.h>

namespace {

int parse_address(const char* address, const char* service, const addrinfo* hints, addrinfo** found) {
    addrinfo numeric = hints != nullptr ? *hints : addrinfo{};
    numeric.ai_flags |= AI_NUMERICHOST;
    const auto real = reinterpret_cast<decltype(&::getaddrinfo)>(::dlsym(RTLD_NEXT, "getaddrinfo"));
    return real(address, service, &numeric, found);
}

} // namespace

extern "C" int getaddrinfo(const char* name, const char* service, const addrinfo* hints, addrinfo** found) {
    const char* path = std::getenv("FAKE_NAMES");
    std::ifstream file(path != nullptr ? path : "");
    for (std::string line; name != nullptr && std::getline(file, line);) {
        std::istringstream words(line);
        std::string word;
        long ms = 0;
        if (!(words >> word >> ms) || word != name) continue;
        std::this_thread::sleep_for(std::chrono::milliseconds(ms));
        *found = nullptr;
        // The C library frees such a list entry by entry, so lists can be joined.
        for (addrinfo** end = found; words >> word && parse_address(word.c_str(), service, hints, end) == 0;)
            while (*end != nullptr)
                end = &(*end)->ai_next;
        return *found != nullptr ? 0 : EAI_AGAIN;
    }
    return parse_address(name, service, hints, found);
}
