// Prints the route tables of Marathon and Chronos, which do not serve them.

#include <iostream>

#include "core/chronos/http/api.h"
#include "core/marathon/api/api.h"

int main() {
  for (const auto& [method, pattern] : quorate::marathon::ApiRoutes())
    std::cout << "marathon " << method << " " << pattern << "\n";
  for (const auto& [method, pattern] : quorate::chronos::ApiRoutes())
    std::cout << "chronos " << method << " " << pattern << "\n";
}
